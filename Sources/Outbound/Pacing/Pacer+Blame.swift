package import MailValues

/// Rules for a sender's domain or a mailing. The provider counts those for all addresses, so all nodes apply them.
extension Pacer {
    /// Domains and mailings that are limited at one time. The mail of further ones is only deferred.
    package static let blamedMost = 10_000
    private static let recordOctetsLongest = 2_048

    /// The rule that has last begun or started again for the key, for another node's `adoptBlame`.
    package func blameRecord(of key: PaceKey, now: Timestamp) -> [UInt8]? {
        guard let last = lanes[key]?.restrictions.last, last.until == now + last.rule.duration else {
            return nil
        }
        let reply = [last.reply.enhanced?.description, last.reply.text].compactMap { $0 }.joined(
            separator: " ")
        return key.storedName + [0]
            + "\(last.rule.name)\n\(last.reply.code)\n\(reply.printable(limit: 500))".utf8
    }

    /// Applies a rule that another node has put in force. It ignores a rule that this node does not have.
    ///
    /// - Returns: The key, the rule and the reply, if the rule was not in force before.
    package mutating func adoptBlame(
        _ record: [UInt8], now: Timestamp
    ) -> (key: PaceKey, rule: ReplyRule, reply: Reply)? {
        guard record.count <= Self.recordOctetsLongest, let end = record.firstIndex(of: 0),
            record[..<end].allSatisfy({ $0 >= 0x20 || $0 == 0x0A }),
            let key = PaceKey(storedName: record[..<end]), key.origin.isBlamed
        else { return nil }
        let lines = record[(end + 1)...].split(separator: 0x0A, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard lines.count == 3, let code = UInt16(lines[1]), (400...599).contains(code),
            let rule = (settings.rules + settings.shippedRules).first(where: { $0.name == lines[0] }),
            rule.blames != .address
        else { return nil }
        let reply = Reply(code, nil, lines[2].printable(limit: 500))
        return restrict(key, by: rule, after: reply, now: now).map { (key, $0, reply) }
    }
}
