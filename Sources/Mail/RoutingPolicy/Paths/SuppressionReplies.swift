package import MailValues

/// What a client reads about a recipient on its suppression list.
package enum SuppressionReplies {
    package static let bounced = reply("earlier mail to it bounced")
    package static let complained = reply("its owner reported earlier mail as spam")
    /// The entry does not apply to mail that is declared transactional.
    package static let complainedOfBulk = reply(
        "its owner reported earlier mail as spam; it gets only transactional mail", sparesTransactional: true)
    package static let added = reply("the operator added it")

    package static func contains(_ reply: Reply) -> Bool {
        if case .suppression = reply.cause { true } else { false }
    }

    private static func reply(_ reason: String, sparesTransactional: Bool = false) -> Reply {
        var reply = Reply(
            550, EnhancedStatus(5, 7, 1), "This address is on the suppression list, because \(reason)")
        reply.cause = .suppression(sparesTransactional: sparesTransactional)
        return reply
    }
}
