import ClusterInterface
import FilterPolicy
import FilterValues
import MailValues
import TestSupport
import Testing

@testable import FilterService

@Suite("Bounces for mail that the site did not send")
struct ForeignBounceTests {
    @Test(
        "a bounce is backscatter only if the site would remember the message",
        arguments: [("ann", 2, 8, true), ("ann", 1, 8, false), ("ann", 2, 6, false), ("bob", 2, 8, false)])
    func bounce(user: String, id: Int, days: Int, isFound: Bool) async throws {
        let site = try HistoryScene()
        await site.send(from: "ann@example.org", to: "x@a.example", "Message-ID: <1@example.org>\r\n")
        site.wait(days: days)
        var context = MailContext(receivedAt: site.cluster.clock.now)
        (context.direction, context.reversePath) = (.incoming, .null)
        context.recipients = [Mailbox(localPart: user, domain: Domain("example.org"))]
        let text = """
            From: mailer-daemon@a.example
            Content-Type: multipart/report; report-type=delivery-status; boundary=b

            --b
            Content-Type: message/delivery-status

            Final-Recipient: rfc822; x@a.example
            Action: failed

            --b
            Content-Type: text/rfc822-headers

            Message-ID: <\(id)@example.org>

            --b--

            """
        let octets = MessageOctets(Array(text.replacing("\n", with: "\r\n").utf8))
        let verdict = await site.filter.assessAndCount(octets, context).verdict
        #expect(verdict.names.contains("history.backscatter") == isFound)
    }
}
