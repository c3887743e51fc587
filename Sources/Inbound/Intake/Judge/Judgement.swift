package import MailAuthentication
package import MailValues
package import MessageFormat
package import QueueEngine
package import Reputation
import Telemetry

/// What the checks found in one message, and what intake does with it. An empty judgement accepts the message.
package struct Judgement: Sendable, Equatable {
    /// What one rule saw.
    package struct Finding: Sendable, Equatable {
        package var rule: String
        package var weight: Double
        package var evidence: String

        package init(rule: String, weight: Double, evidence: String) {
            self.rule = rule
            self.weight = weight
            self.evidence = evidence
        }
    }

    /// What change rules and the ARC seal need to know about a sender from outside.
    package struct SenderFacts: Sendable, Equatable {
        /// The Authentication-Results field, also if it is not added.
        package var results: AddedField?
        /// SPF or DKIM passes for the domain in From.
        package var isAuthenticated = false
        package var isFirstContact = false
    }

    /// Findings listed in an event. The weaker ones are summed in one more entry.
    static let findingsRecordedMost = 32
    /// Octets of one finding in an event.
    static let findingOctetsLongest = 300

    package var findings: [Finding] = []
    /// Header fields for the top of the head, in this order.
    package var tags: [AddedField] = []
    /// One per owner.
    package var holds: [Envelope.Hold] = []
    /// A 4yz or 5yz reply. Intake appends the message's id.
    package var refusal: Reply?
    /// Nil if the sender was not checked.
    package var authentication: AuthenticationResults?
    /// The results by recipient. The message is delivered to recipients that are in no group.
    package var groups: [RecipientGroup] = []
    /// For the event of the acceptance or refusal. If there are fields here or in a group, they replace `findings`.
    package var fields: [EventField] = []
    /// What counts against the client's reputation: `spam` or `virus`. Nothing counts with a 4yz reply.
    package var offence: Counters.Kind?
    /// A judge adds the approximate ones to those of intake.
    package var fingerprints: [Fingerprint] = []
    /// The sender is authenticated and known here, so its text alone does not make the message part of a campaign.
    package var isFromKnownSender = false
    package var sender = SenderFacts()
    /// The first delivery attempt waits this long.
    package var delay: Duration?
    /// The DNS names of the keys that signed the message.
    var signatures: [String] = []

    package init() {}

    package var score: Double { findings.reduce(0) { $0 + $1.weight } }

    /// Adds later results. If both refuse, the earlier reply is sent.
    package mutating func merge(_ later: Judgement) {
        // Usually one of the two lists is empty, and then nothing is copied.
        func add<Element>(_ more: [Element], to list: inout [Element]) {
            if list.isEmpty { list = more } else if !more.isEmpty { list += more }
        }
        add(later.findings, to: &findings)
        add(later.tags, to: &tags)
        add(later.holds, to: &holds)
        add(later.groups, to: &groups)
        add(later.fields, to: &fields)
        add(later.fingerprints, to: &fingerprints)
        isFromKnownSender = isFromKnownSender || later.isFromKnownSender
        if sender.results == nil { sender = later.sender }
        delay = delay ?? later.delay
        offence = offence ?? later.offence
        refusal = refusal ?? later.refusal
        authentication = authentication ?? later.authentication
    }

    /// Adds the fingerprints, the authentication results, the score and the findings, strongest first.
    func describe(in event: inout Event) {
        if !fingerprints.isEmpty { event.add("fingerprints", .list(fingerprints.map(\.description))) }
        if !signatures.isEmpty { event.add("signed_with", .list(signatures)) }
        if let authentication { event.add("authentication", .list(authentication.lines)) }
        for field in fields { event.add(field.name, field.value) }
        guard !findings.isEmpty, fields.allSatisfy({ "\($0.name)" == "milters" }),
            groups.allSatisfy({ $0.fields.isEmpty })
        else { return }
        let sorted = findings.sorted { abs($0.weight) > abs($1.weight) }
        var entries = sorted.prefix(Self.findingsRecordedMost).map {
            let text = "\($0.rule) \(Self.text($0.weight)): \($0.evidence)"
            return String(decoding: text.utf8.prefix(Self.findingOctetsLongest), as: UTF8.self)
        }
        let rest = sorted.dropFirst(Self.findingsRecordedMost).map(\.weight)
        if !rest.isEmpty {
            entries.append("others \(Self.text(rest.reduce(0, +))): \(rest.count) more findings")
        }
        event.add("score", Self.text(score))
        event.add("findings", .list(entries))
    }

    private static func text(_ weight: Double) -> String { "\((weight * 1000).rounded() / 1000)" }
}
