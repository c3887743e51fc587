import Bounces
import ConfigurationSupport
import MailValues
import Testing

@Suite("Replies that block a source address")
struct BlockingReplyTests {
    private let source = IPAddress.v4(0xC000_020A)

    private func blocks(_ reply: Reply) -> Bool { ReplyCatalogue.shipped.isBlock(reply, of: source) }

    @Test(
        "are recognised",
        arguments: [
            "Service unavailable; Client host [192.0.2.10] blocked using zen.spamhaus.org",
            "Unfortunately, messages from [192.0.2.10] weren't sent. Please contact your Internet service provider since part of their network is on our block list (S3150).",
            "Access denied, banned sending IP [192.0.2.10]",
            "[TSS09] All messages from 192.0.2.10 will be permanently deferred",
            "Your IP is BLACKLISTED", "192.0.2.10 is listed at bl.example", "Rejected by RBL",
            "Blocked - see https://ipcheck.proofpoint.com/?ip=192.0.2.10",
            "Client host blocked for spamming issues. OFR006_102",
            "mx.example 192.0.2.10 Comcast block for spam.",
            "This IP has been temporarily blocked for attempting to send too many messages. IB110",
        ])
    func blocking(text: String) {
        #expect(blocks(Reply(550, EnhancedStatus(5, 7, 1), text)))
        #expect(!blocks(Reply(250, EnhancedStatus(2, 0, 0), text)))
        #expect(!blocks(Reply(550, EnhancedStatus(5, 1, 1), text)))
    }

    @Test(
        "are not confused with replies about the sender, the content or greylisting",
        arguments: [
            "Service unavailable; Sender address [a@example.org] blocked using dbl.spamhaus.org",
            "A URL in this message is listed by Spamhaus", "Sender is blacklisted",
            "Client host 192.0.2.10 is greylisted",
            "IP 192.0.2.10 is not listed in the SPF record", "192.0.2.100 is listed at bl.example",
            "Relay access denied",
            "[192.0.2.10 12] This is likely unsolicited mail, so this message has been blocked.",
            "User is not whitelisted for this IP", "",
            "Blocked Using Spam Pattern, Your Message May Contain Spam",
            "This message has been rejected due to its content. IB212",
        ])
    func other(text: String) { #expect(!blocks(Reply(550, EnhancedStatus(5, 7, 1), text))) }

    @Test("some status codes are enough, and decide the class", arguments: [25, 511, 708] as [UInt16])
    func codes(detail: UInt16) {
        let reply = Reply(550, EnhancedStatus(5, 7, detail), "Access denied")
        #expect(blocks(reply) && !blocks(Reply(450, EnhancedStatus(4, 7, detail), reply.text)))
        #expect(
            ReplyCatalogue.shipped.bounceClass(of: reply) == (detail == 25 ? .authentication : .spamBlock))
    }
}
