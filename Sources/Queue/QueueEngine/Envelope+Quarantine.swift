package import MailValues

/// Why a message is in quarantine, and what a listing shows of it.
///
/// It is stored as the text of a hold. So release 0.1.0 also keeps the message back, and passes the record on in a
/// handover.
package struct QuarantineRecord: Sendable, Equatable {
    /// A copy that an alias would send to the outside.
    package enum Forward: String, Sendable {
        /// Only the owner of the alias keeps it back. It is below the provider's thresholds.
        case harmless
        /// A local recipient would not get it either.
        case spam
        /// A local recipient would get it, so the target always gets a digest.
        case stopped
    }

    /// Unicode scalars of each text.
    package static let textLongest = 200
    package static let findingsMost = 16
    static let owner = "quarantine"

    /// One line that the recipient may read.
    package let reason: String
    package let score: Double
    package let subject: String
    /// The From header.
    package let author: String
    /// Names of findings, strongest first.
    package let findings: [String]
    /// The recipient does not see the message and cannot release it.
    package let isAdministratorOnly: Bool
    package var forward: Forward?

    package init(
        reason: String, score: Double, subject: String, author: String, findings: [String] = [],
        isAdministratorOnly: Bool = false
    ) {
        self.reason = Self.line(reason)
        self.score = score.isFinite ? score : 0
        self.subject = Self.line(subject)
        self.author = Self.line(author)
        self.findings = findings.prefix(Self.findingsMost).map(Self.line)
        self.isAdministratorOnly = isAdministratorOnly
    }

    package init(stored: String) {
        let fields = stored.utf8.split(separator: 0x09).map { $0.split(separator: 0x3D, maxSplits: 1) }
        func values(_ name: String) -> [String] {
            fields.filter { $0.count == 2 && $0[0].elementsEqual(name.utf8) }
                .map { String(decoding: $0[1], as: UTF8.self) }
        }
        self.init(
            reason: values("reason").joined(), score: Double(values("score").joined()) ?? 0,
            subject: values("subject").joined(), author: values("author").joined(),
            findings: values("finding"), isAdministratorOnly: values("release") != ["recipient"])
        forward = values("forward").first.map { Forward(rawValue: $0) ?? .spam }
    }

    package func hold(since: Timestamp) -> Envelope.Hold {
        Envelope.Hold(by: Self.owner, reason: stored, since: since)
    }

    package var stored: String {
        var text = ""
        text.reserveCapacity(400)
        func add(_ start: String, _ value: String) {
            text += start
            text += value
        }
        add("reason=", reason)
        add("\trelease=", isAdministratorOnly ? "administrator" : "recipient")
        add("\tscore=", score.description)
        add("\tsubject=", subject)
        add("\tauthor=", author)
        if let forward { add("\tforward=", forward.rawValue) }
        for finding in findings { add("\tfinding=", finding) }
        return text
    }

    /// Replaces what could start a line, control a terminal or reverse the direction of writing.
    package static func line(_ text: String) -> String {
        if text.utf8.count <= textLongest, text.withOctets({ $0.allSatisfy { $0 >= 0x20 && $0 < 0x7F } }) {
            return text
        }
        var line = ""
        for scalar in text.unicodeScalars.prefix(textLongest) {
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator: line += " "
            default: line.unicodeScalars.append(scalar)
            }
        }
        return line
    }
}

extension Envelope.Hold {
    package var isQuarantine: Bool { by == QuarantineRecord.owner }
    package var quarantine: QuarantineRecord? { isQuarantine ? QuarantineRecord(stored: reason) : nil }
}

extension Envelope {
    /// A quarantined message is stored like a held one, but it is not scheduled and queue commands ignore it.
    package var isQuarantined: Bool { holds.contains { $0.isQuarantine } }
    package var quarantine: QuarantineRecord? { holds.first { $0.isQuarantine }?.quarantine }
}
