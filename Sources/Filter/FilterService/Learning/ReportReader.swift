import AdminProtocol
import ClusterSharing
import CustomerObjects
import FilterValues
package import Intake
package import MailValues
import MessageAnalysis
import MessageFormat
import NodeConfiguration
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SpamModel
import Synchronization

/// Teaches the messages that users forward, as attachments, to the addresses for spam and for good mail.
package final class ReportReader: MailResponder {
    static let messagesMost = 50

    private let filter: MailFilter
    private let senders: any SenderWatch

    package init(_ filter: MailFilter, senders: any SenderWatch) {
        self.filter = filter
        self.senders = senders
    }

    package var name: String { "the filter's lessons" }

    package func owns(_ recipient: Mailbox) -> Bool { isSpamAddress(recipient) != nil }

    package func judge(_ message: ReceivedMessage) async -> Judgement {
        var judgement = Judgement()
        guard message.direction != .incoming, let reporter = Self.reporter(of: message),
            let isSpam = message.recipients.first.flatMap({ isSpamAddress($0.mailbox) })
        else {
            judgement.refusal = Reply(
                550, EnhancedStatus(5, 7, 1), "Only users of this site may send reports")
            return judgement
        }
        let sender = WatchedSender(
            client: message.client.address, account: message.client.account, reversePath: message.reversePath)
        guard senders.hold(for: sender, message: message.id, since: message.receivedAt) == nil else {
            judgement.refusal = Reply(
                550, EnhancedStatus(5, 7, 1), "A sender whose mail is held cannot teach the filter")
            return judgement
        }
        let octets = (0..<message.octets.pieceCount).flatMap { message.octets.piece($0) ?? [] }
        let enclosed = EnclosedMessages.of(octets)
        guard enclosed.count <= Self.messagesMost else {
            judgement.refusal = Reply(
                550, EnhancedStatus(5, 3, 4),
                "A report may have \(Self.messagesMost) attached messages at most")
            return judgement
        }
        let isFromMailboxes = isMailboxServer(of: reporter, message)
        let name = isFromMailboxes ? reporter.description : message.client.account
        let tenant = message.tenant ?? filter.plan.directory.domain(reporter.domain)?.owner.tenant
        let lessons: [UserLesson] = enclosed.compactMap {
            saved in
            guard
                let (lesson, sketch) = try? filter.lessonAndSketch(
                    from: saved, isSpam: isSpam, by: "report by \(name ?? reporter.description)")
            else { return nil }
            var report = UserLesson(lesson, reader: UserLessons.reader(reporter), tenant: tenant)
            report.sketch = sketch
            report.witness = isFromMailboxes ? report.reader : name.map(TableRecord.key)
            return report
        }
        do {
            // Any customer behind a shared server can write a foreign address.
            try await filter.teach(
                reports: lessons,
                teachesAll: name != nil || tenant != nil
                    || filter.plan.directory.domain(reporter.domain)?.isProved == true)
            if lessons.isEmpty {
                judgement.refusal = Reply(
                    550, EnhancedStatus(5, 6, 0), Self.whyNothingIsLearned(from: message))
            }
        } catch {
            judgement.refusal = Reply(
                451, EnhancedStatus(4, 3, 0), "The filter cannot learn now, try again later")
        }
        let reason =
            "\(lessons.count.counted("attached message")) taught as \(isSpam ? "spam" : "good mail")"
        judgement.groups = [RecipientGroup(recipients: [0], .discard(reason: reason))]
        return judgement
    }

    /// Dovecot sends a feedback report (RFC 5965) with the empty sender. A bounce is no report.
    private static func reporter(of report: ReceivedMessage) -> Mailbox? {
        if let sender = report.reversePath.mailbox { return sender }
        let view = MessageView(report.octets)
        guard view.parts.contains(where: { $0.parent == 0 && $0.type == "message/feedback-report" }),
            let author = view.from.first, let host = author.host
        else { return nil }
        return Mailbox(localPart: author.localPart, domain: Domain(host.name))
    }

    /// The server to which the node delivers the reporter's mail knows who has logged in there.
    private func isMailboxServer(of reporter: Mailbox, _ report: ReceivedMessage) -> Bool {
        switch filter.plan.routes.configuredRoute(for: reporter.domain) {
        case .smarthost(let route), .lmtp(let route):
            let names = [report.client.address.description, report.clientName].compactMap { $0?.lowercased() }
            return route.hosts.contains { names.contains($0.host.lowercased()) }
        case .mx, .refuse, nil: return false
        }
    }

    private static func whyNothingIsLearned(from report: ReceivedMessage) -> String {
        let parts = MessageView(report.octets).parts
        if parts.contains(where: {
            $0.type.hasSuffix("ms-tnef") || $0.fileName?.lowercased() == "winmail.dat"
        }) {
            return
                "The filter cannot read winmail.dat (TNEF). Send the report as plain text or HTML, not as Rich Text"
        }
        return parts.contains { $0.fileExtension == "msg" }
            ? "The filter cannot read Outlook .msg files. Use Forward as Attachment with plain text or HTML, or attach an .eml file"
            : "The report has no attached message. Forward the message as an attachment, or attach it as an .eml file"
    }

    /// Nil if it is neither address.
    private func isSpamAddress(_ recipient: Mailbox) -> Bool? {
        guard filter.learning.hasReportAddress.load(ordering: .acquiring) else { return nil }
        let (settings, text) = (filter.learning.settings, recipient.description.lowercased())
        if text == settings.spamAddress?.description.lowercased() { return true }
        return text == settings.goodAddress?.description.lowercased() ? false : nil
    }
}
