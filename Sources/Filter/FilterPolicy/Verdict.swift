package import FilterValues
package import MailValues
package import MessageFormat

/// What the filter decided for one message.
package struct Verdict: Sendable, Equatable {
    /// The class of a reason. The sender is told this, but not the findings.
    package enum Reason: Sendable, Equatable {
        case score, blockEntry, notChecked
        case hard(Finding.HardReason)
    }

    package struct Recipient: Sendable, Equatable {
        package internal(set) var action = FilterAction.accept
        package internal(set) var reason = Reason.score
        /// Whether the headers mark the message as spam.
        package internal(set) var isSpam = false
        /// The lowest threshold at which a message counts as spam.
        package internal(set) var required: Double?
        /// Each step that led to the action, as `action: why`. The last one holds.
        package internal(set) var steps: [String] = []
        /// The index of the later `Side` whose result this is. Nil for the first owner.
        package internal(set) var receiver: Int?
        /// The first owner's action, if later owners have decided too.
        package internal(set) var firstAction: FilterAction?
        /// Nil unless an alias would send this copy to the outside.
        package internal(set) var isSpamForProvider: Bool?
        /// The copy is in quarantine only because it would go to the outside.
        package internal(set) var isStoppedForward = false
        var mayBeGreylisted = false

        /// Whether both can get the same copy of the message.
        package func hasSameResult(as other: Recipient) -> Bool {
            (action, reason, isSpam, required) == (other.action, other.reason, other.isSpam, other.required)
                && receiver == other.receiver && isStoppedForward == other.isStoppedForward
                && (action != .quarantine || isSpamForProvider == other.isSpamForProvider)
        }

        mutating func set(_ action: FilterAction, _ why: String) {
            self.action = action
            steps.append("\(action.rawValue): \(why)")
        }
    }

    /// Groups of recipients with the same steps in `record`, and addresses named per group.
    package static let groupsRecordedMost = 16
    package static let addressesRecordedMost = 5
    /// Stars in X-Spam-Level.
    package static let starsMost = 50

    /// That of the first owner.
    package let sheet: ScoreSheet
    /// In the order of `MailContext.recipients`. If no recipient is known, there is still one element.
    package internal(set) var recipients: [Recipient]
    package internal(set) var greylistDelay: Duration?
    var laterSheets: [ScoreSheet] = []

    package func sheet(for recipient: Recipient) -> ScoreSheet {
        recipient.receiver.map { laterSheets[$0] } ?? sheet
    }

    /// The most severe action for any recipient.
    package var action: FilterAction {
        recipients.max { $0.action.severity < $1.action.severity }?.action ?? .accept
    }

    package var hasVirus: Bool { sheet.lines.contains { $0.hardReason == .virus } }

    /// The reply if the message is not accepted. Intake appends the message's id.
    package func refusal(contact: String) -> Reply? {
        switch action {
        case .accept, .tag, .hold, .quarantine, .discard: return nil
        case .greylist:
            let seconds = ((greylistDelay ?? .zero).wholeMilliseconds + 999) / 1000
            return Reply(451, EnhancedStatus(4, 7, 1), "Greylisted, try again in \(seconds) seconds")
        case .tempfail:
            return Reply(451, EnhancedStatus(4, 7, 0), "The message could not be checked, try again later")
        case .reject:
            return Reply(
                550, EnhancedStatus(5, 7, 1),
                "Message refused: \(recipients[0].reason.text). If this is a mistake, contact \(contact)")
        }
    }

    /// The X-Spam fields, in the form that SpamAssassin writes and Sieve scripts expect.
    package func fields(for recipient: Recipient) -> [AddedField] {
        let sheet = sheet(for: recipient)
        var status = "\(recipient.isSpam ? "Yes" : "No"), score=\(Points.shortText(sheet.score))"
        if let required = recipient.required { status += " required=\(Points.shortText(required))" }
        status += " tests="
        let counted = sheet.lines.compactMap { $0.state == .counted ? $0.finding.name : nil }.prefix(
            ScoreSheet.recordedMost)
        if counted.isEmpty { status += "none" }
        for (index, name) in counted.enumerated() {
            if index > 0 { status += index % 3 == 1 ? ",\n" : "," }
            status += name
        }
        let stars = String(repeating: "*", count: min(max(Int(sheet.score), 0), Self.starsMost))
        let fields = [AddedField("X-Spam-Status", status), AddedField("X-Spam-Level", stars)]
        return recipient.isSpam ? [AddedField("X-Spam-Flag", "YES")] + fields : fields
    }

    /// The steps for the event log. They name the recipients unless all have the same.
    ///
    /// The first owner reads them, so they leave out why a later owner has decided.
    package func record(for mailboxes: [Mailbox]) -> [String] {
        var shown = recipients
        for index in shown.indices where shown[index].receiver != nil {
            shown[index].steps = ["\(shown[index].action.rawValue): by the settings of the receiver"]
        }
        return Self.record(of: shown, for: mailboxes)
    }

    package static func record(of recipients: [Recipient], for mailboxes: [Mailbox]) -> [String] {
        guard recipients.contains(where: { $0.steps != recipients[0].steps }) else {
            return recipients[0].steps
        }
        let groups = Dictionary(grouping: recipients.indices) { recipients[$0].steps }
            .sorted { $0.value[0] < $1.value[0] }
        let lines = groups.prefix(Self.groupsRecordedMost).flatMap { steps, indexes in
            var names = indexes.prefix(Self.addressesRecordedMost).map { mailboxes[$0].description }
            if indexes.count > names.count { names.append("\(indexes.count - names.count) more") }
            return steps.map { "\(names.joined(separator: ", ")): \($0)" }
        }
        let omitted = groups.dropFirst(Self.groupsRecordedMost).reduce(0) { $0 + $1.value.count }
        return omitted == 0 ? lines : lines + ["\(omitted) more recipients are not listed"]
    }
}

extension Verdict.Reason {
    package var text: String {
        switch self {
        case .score: "it looks like spam"
        case .blockEntry: "the sender is blocked"
        case .notChecked: "it could not be checked"
        case .hard(.virus): "it contains a virus"
        case .hard(.forgedOwnDomain): "the From address is forged"
        case .hard(.criminalNetwork): "the sending network is on a block list"
        case .hard(.openRelay): "the sending host is an open relay"
        case .hard(.program): "it has a program attached"
        case .hard(.test): "it contains the GTUBE spam test text"
        }
    }
}
