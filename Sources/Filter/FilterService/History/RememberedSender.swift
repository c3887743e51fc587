import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
import MailValues
import SpamModel

/// What the site remembers of the sender of one message.
struct RememberedSender {
    /// So many more spam lessons than good ones give the full points.
    private static let lessonsForFullBlame = 3.0

    let name: SenderName
    let history: SenderHistory?
    let lessons: LearnedModel.Tally

    /// Half of the full trust is earned. Such a sender imitates nobody.
    var isEstablished: Bool {
        history?.balance(goodLessons: lessons.good, spamLessons: lessons.spam) ?? 0
            >= SenderHistory.weeksForFullTrust / 2
    }

    /// The first message of a spam run must not make the following ones familiar.
    func isNew(now: Timestamp) -> Bool {
        history.map { !$0.hasGoodMail || now - $0.since < CorrespondentPart.probation } ?? true
    }

    /// The points for the history of an authenticated sender, with the reason in words.
    ///
    /// The filter's own verdicts only reduce the bonus. Points against a sender need lessons.
    func standing(_ context: MailContext, isVouchedFor: Bool) -> Finding {
        guard name.isOwnMail else {
            let why = name.isPlatform ? "sends mail for its users" : "asks for replies to another domain"
            return HistoryFinding.neutral.finding("\(name.text) \(why), so its history does not count")
        }
        let blame = Double(lessons.spam - lessons.good) / Self.lessonsForFullBlame
        let balance = history?.balance(goodLessons: lessons.good, spamLessons: lessons.spam) ?? -1
        if blame > 0, balance < 0, !isVouchedFor {
            return HistoryFinding.bad.finding(account, share: min(blame, 1))
        }
        let trust = history?.trust(goodLessons: lessons.good, spamLessons: lessons.spam) {
            context.recipients.prefix(CorrespondentPart.recipientsMost).map(Self.hash)
        }
        guard let trust, trust > 0 else { return HistoryFinding.neutral.finding(account + "; no bonus") }
        return HistoryFinding.good.finding(account, share: trust)
    }

    /// Addresses that differ only after a `+` are one recipient.
    static func hash(_ recipient: Mailbox) -> UInt64 {
        TableRecord.key(
            for: recipient.localPart.prefix { $0 != "+" }.lowercased() + "@" + recipient.domain.name)
    }

    private var account: String {
        var text = "\(name.text) has no history here"
        if let history {
            text = "\(name.text) has written to us since \(history.since.rfc3339.prefix(10)): "
            text +=
                "\(history.goodWeeks.counted("full week")) with only good mail, \(history.spamWeeks) with spam, "
            text += "good mail to at least \(history.recipientsLeast.counted("recipient"))"
        }
        if lessons.good + lessons.spam > 0 { text += "; lessons: \(lessons.good) good, \(lessons.spam) spam" }
        return text
    }
}
