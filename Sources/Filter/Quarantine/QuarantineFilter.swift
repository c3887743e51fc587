import AdminProtocol
import MailValues
import MessageAnalysis
import QueueEngine

/// Selects messages and recipients that match all given conditions.
struct QuarantineFilter: Codable, Sendable {
    /// The id, or its beginning.
    var id: String?
    var sender: String?
    var recipient: String?
    /// Text in the reason or in the name of a finding.
    var finding: String?
    /// The virus signature that is the only hard reason against the message.
    var signature: String?
    /// Text in the subject or in From.
    var subject: String?
    var before: Moment?
    var after: Moment?
    /// Only recipients that have had no digest that lists the message.
    var isNewForDigest = false
    /// Only what this reply to a digest asks for.
    var reply: DigestReply?
    var tenant: String?
    /// Only what this address may see on its own page. Unlike `recipient`, it is no pattern.
    var owner: String?
    /// The start of a tenant with moved domains. Only their mail may be older.
    var tenantSince: Moment?

    /// The conditions that need no envelope.
    func matches(_ candidate: QueueID) -> Bool {
        if let before, candidate.time >= before.timestamp { return false }
        if let after, candidate.time <= after.timestamp { return false }
        return id.map { candidate.text.starts(with: $0.utf8) } ?? true
    }

    /// The indices of the selected recipients.
    func recipients(of envelope: Envelope, _ record: QuarantineRecord, now: Timestamp) -> [Int] {
        if record.isAdministratorOnly, isForRecipients { return [] }
        if let tenant, envelope.keeper != .tenant(tenant) { return [] }
        if let pattern = sender.map({ AddressPattern($0) }),
            !pattern.matches(envelope.reversePath.description),
            !pattern.matches(field: record.author)
        {
            return []
        }
        if let finding,
            !([record.reason] + record.findings).contains(where: AddressPattern("*\(finding)*").matches(_:))
        {
            return []
        }
        if let text = subject.map(SearchText.normalised),
            !SearchText.normalised("\(record.subject) \(record.author)").contains(text)
        {
            return []
        }
        if let signature {
            let hardReasons = record.findings.filter { $0.utf8.contains(0x20) }
            // A full list may lack some.
            guard (1..<QuarantineRecord.findingsMost).contains(hardReasons.count),
                hardReasons.allSatisfy({ $0.hasSuffix(" found \(signature)") })
            else {
                return []
            }
        }
        let pattern = recipient.map { AddressPattern($0) }
        return envelope.recipients.indices.filter {
            let candidate = envelope.recipients[$0]
            let mark = candidate.progress.digestMark
            guard candidate.progress.state == .waiting, !isNewForDigest || mark == nil else { return false }
            if let reply, mark?.isRequested(by: reply, now: now) != true { return false }
            if let owner, candidate.mailbox.description.lowercased() != owner { return false }
            guard let pattern else { return true }
            return addresses(of: candidate, in: envelope).contains { pattern.matches($0.description) }
        }
    }

    /// Whether the result goes to the recipients themselves.
    var isForRecipients: Bool { isNewForDigest || reply != nil || owner != nil }

    /// The part of the recipient's path that the reader may see.
    func addresses(of recipient: Recipient, in envelope: Envelope) -> [Mailbox] {
        let path = envelope.path(of: recipient)
        if isForRecipients {
            let start = path.steps.firstIndex { $0.owner == envelope.keeper } ?? 0
            return path.steps[start...].map(\.address)
        }
        let known = tenant.map { path.addresses(knownTo: .tenant($0)) } ?? path.steps.map(\.address)
        return known.isEmpty ? [path.written] : known
    }
}
