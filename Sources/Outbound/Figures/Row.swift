import MailValues

/// What the events in one row of a `Sheet` have in common. An empty text means "none".
package struct Row: Sendable, Hashable, Comparable {
    /// Stands for the values that a full sheet has no room for.
    package static let other = "(other)"
    static let replyLongest = 160

    package var mailing: String
    package var provider: String
    package var pool: String
    package var address: String
    /// For a deferral or a bounce.
    package var reply: String

    package init(
        mailing: String = "", provider: String = "", pool: String = "", address: String = "",
        reply: String = ""
    ) {
        (self.mailing, self.provider, self.pool) = (mailing, provider, pool)
        (self.address, self.reply) = (address, reply)
    }

    var texts: [String] { [mailing, provider, pool, address, reply] }

    package static func < (left: Row, right: Row) -> Bool {
        left.texts.lexicographicallyPrecedes(right.texts)
    }

    /// A reply without what differs from one message to the next: addresses, ids and other numbers.
    static func general(_ reply: String) -> String {
        let codes = codes(of: reply)
        var words = [codes[...]]
        for word in reply.dropFirst(codes.count).prefix(2 * replyLongest).split(separator: " ") {
            let varies = word.utf8.contains { (0x30...0x39).contains($0) || $0 == 0x40 }
            if !varies || words.last != "*" { words.append(varies ? "*" : word) }
        }
        return words.filter { !$0.isEmpty }.joined(separator: " ").printable(limit: replyLongest)
    }

    /// The reply code, and the status code if one follows.
    static func codes(of reply: String) -> String {
        reply.prefix(16).split(separator: " ").prefix(2).prefix {
            $0.utf8.allSatisfy { (0x30...0x39).contains($0) || $0 == 0x2E }
        }.joined(separator: " ")
    }
}
