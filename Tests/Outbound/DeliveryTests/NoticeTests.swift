import Delivery
import MailValues
import MessageFormat
import QueueEngine
import TestSupport
import Testing

@Suite("Notices that the node writes")
struct NoticeTests {
    @Test("a notice that quotes 8-bit text is ASCII, and has no characters that change the layout")
    func eightBit() async throws {
        let (queue, clock) = (MemoryQueue(), ManualClock())
        let postmaster = Mailbox(localPart: "postmaster", domain: Domain("example.org"))
        let dispatcher = Dispatcher(
            settings: DeliverySettings(hostName: Domain("mx.example.org"), postmaster: postmaster) { _ in
                false
            },
            seams: DeliverySeams(
                store: queue, resolver: ZoneResolver(), dialer: ScriptedDialer(), events: EventCollector(),
                clock: clock),
            seed: 1)
        _ = try dispatcher.rebuild()
        let id = QueueID(high: 1, low: 1)
        let subject = "Mail from account jürgen@example.org is isolated"
        try await dispatcher.sendNotice(
            to: postmaster, subject: subject, lines: ["é\u{202E}a\u{2028}b"], id: id)
        let octets = Array((queue.contents.pieces[id] ?? []).joined())
        #expect(octets.allSatisfy { $0 < 0x80 } && queue.contents.envelopes[id]?.hasEightBit == false)
        let text = String(
            decoding: EncodedWords.decoded(octets.filter { $0 != 0x0D && $0 != 0x0A }), as: UTF8.self)
        #expect(text.contains("Subject: \(subject)") && text.hasSuffix("quoted-printable=C3=A9 a b"))
    }
}
