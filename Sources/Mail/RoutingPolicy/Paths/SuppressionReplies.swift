package import MailValues

/// What a client reads about a recipient on its suppression list.
package enum SuppressionReplies {
    package static let bounced = reply("earlier mail to it bounced")
    package static let complained = reply("its owner reported earlier mail as spam")
    /// The entry does not apply to mail that is declared transactional.
    package static let complainedOfBulk = reply(
        "its owner reported earlier mail as spam; it gets only transactional mail")
    package static let added = reply("the operator added it")

    private static let start = "This address is on the suppression list, because "

    package static func contains(_ reply: Reply) -> Bool { reply.text.utf8.starts(with: start.utf8) }

    private static func reply(_ cause: String) -> Reply { Reply(550, EnhancedStatus(5, 7, 1), start + cause) }
}
