import AdminProtocol
import Cryptography
import MailValues
import MessageAnalysis
import MessageFormat
import QueueEngine

/// The mail that lists one recipient's new messages.
struct Digest {
    static let entriesMost = DigestReply.numberHighest

    let recipient: Mailbox
    let token: String
    /// Each with the address as that message spells it.
    private var entries: [(entry: QuarantineEntry, address: String)] = []
    private var omitted = 0

    init(to recipient: Mailbox) {
        self.recipient = recipient
        var random = SecureRandom()
        token = random.octets(count: DigestReply.tokenLength).map { String($0 & 15, radix: 16) }.joined()
    }

    /// Sorts by score, because good mail is most likely among the lowest. A full digest drops the highest.
    mutating func add(_ entry: QuarantineEntry, address: String) {
        entries.insert(
            (entry, address), at: entries.firstIndex { $0.entry.score > entry.score } ?? entries.count)
        guard entries.count > Self.entriesMost else { return }
        entries.removeLast()
        omitted += 1
    }

    var count: Int { entries.count }

    func lines(now: Timestamp) -> [DigestLine] {
        zip(1..., entries).map {
            DigestLine(
                id: $1.entry.id, recipient: $1.address,
                mark: DigestMark(token: token, number: $0, sentAt: Moment(now)))
        }
    }

    func octets(from sender: Mailbox, page: String? = nil, now: Timestamp) -> [UInt8] {
        let header = [
            "From: Mail quarantine <\(sender)>", "To: <\(recipient)>",
            "Subject: \(count) new \(count == 1 ? "message" : "messages") in quarantine [\(token)]",
            "Message-ID: <\(token)@\(sender.domain)>", "Auto-Submitted: auto-generated",
            "X-Auto-Response-Suppress: All", "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8",
            "Content-Transfer-Encoding: base64", "",
        ]
        var octets: [UInt8] = []
        SubmissionFields.appendDate(now, to: &octets)
        let body = Base64.encode(text(page: page).joined(separator: "\r\n").utf8).batches(of: 76)
        return octets + (header.map { Array($0.utf8) } + body).flatMap { $0 + [0x0D, 0x0A] }
    }

    private func text(page: String?) -> [String] {
        var lines = [
            "The mail filter kept back these messages for \(recipient).", "",
            "To receive some of them, reply to this mail and write their numbers in",
            "the first line, for example \"release 1 3\". Otherwise do nothing.",
            "Be careful: senders and subjects may be forged.", "",
        ]
        // A browser does not send the part after the #, so no proxy logs the token.
        if let page { lines += ["You can also release them here:", "\(page)/digest#\(token)", ""] }
        for (number, (entry, _)) in zip(1..., entries) {
            let shown = QuarantineRecord(
                reason: entry.reason, score: entry.score, subject: entry.subject,
                author: entry.author.isEmpty ? entry.sender : entry.author)
            lines += [
                "[\(number)] From:    \(Self.withoutLinks(shown.author))",
                "    Subject: \(Self.withoutLinks(shown.subject))",
                "    Reason:  \(Self.withoutLinks(shown.reason))",
                "    Received \(entry.receivedAt.description.prefix(10)), kept until \(entry.expires.description.prefix(10))",
                "",
            ]
        }
        return lines + (omitted > 0 ? ["\(omitted) more will be listed in the next digest.", ""] : [])
    }

    /// Mail programs make URLs clickable, and the recipient trusts this mail.
    private static func withoutLinks(_ text: String) -> String {
        text.split(separator: " ").map { word in
            word.contains("/") || word.lowercased().contains("www.")
                ? String(word).replacing(".", with: "[.]").replacing("://", with: "[:]//") : String(word)
        }.joined(separator: " ")
    }
}
