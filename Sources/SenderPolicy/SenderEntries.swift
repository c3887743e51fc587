package import FilterValues
package import MailValues

/// All allow and block entries, indexed by sender.
package struct SenderEntries: Sendable {
    /// Addresses in From that are compared with block entries.
    static let authorsMost = 16

    private var bySender: [AddressScope: [SenderEntry]] = [:]

    package init(_ entries: [SenderEntry]) {
        for entry in entries { bySender[entry.sender, default: []].append(entry) }
    }

    package var isEmpty: Bool { bySender.isEmpty }

    /// The deciding entry for each recipient that has one.
    ///
    /// A block matches From or the envelope sender. An allow entry matches only a single, authenticated From
    /// address, because anybody can write any address there.
    package func matches(authors: [Mailbox], isAuthenticated: Bool, _ context: MailContext) -> CheckResult {
        let named = authors.prefix(Self.authorsMost).flatMap(entries(of:))
        let blocks = (context.reversePath?.mailbox.map(entries(of:)) ?? []).filter { $0.kind == .block }
        let candidates = (named + blocks).sorted { $0.precedence > $1.precedence }
        var result = CheckResult()
        guard !candidates.isEmpty else { return result }
        let mayAllow = isAuthenticated && authors.count == 1
        for (index, recipient) in context.recipients.enumerated() {
            let scopes = [recipient, context.aliases[index]].flatMap { $0.map(AddressScope.containing) ?? [] }
            for entry in candidates where entry.recipient.map(scopes.contains) ?? true {
                guard entry.kind == .block || mayAllow else {
                    let reason = "`\(entry)` needs SPF or DKIM to pass for the domain in From"
                    result.skipped = [SkippedCheck("allow entry", reason: reason)]
                    continue
                }
                result.entries.append(
                    SenderEntryMatch(recipient: index, isAllowed: entry.kind == .allow, evidence: "\(entry)"))
                break
            }
        }
        return result
    }

    private func entries(of sender: Mailbox) -> [SenderEntry] {
        AddressScope.containing(sender).flatMap { bySender[$0] ?? [] }
    }
}
