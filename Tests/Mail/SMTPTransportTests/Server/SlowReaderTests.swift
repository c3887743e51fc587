import MailValues
import SMTPProtocol
import Testing

@testable import SMTPTransport

@Suite("A client that does not read its replies")
struct SlowReaderTests {
    private let end = ManualConnection(keepsBoundaries: false)
    private let intake = FakeIntake()

    init() {
        let session = SessionSettings(SessionOptions(hostname: Domain("mx.example.test")))
        let address = IPAddress("192.0.2.25")!
        let listener = ListenerContext(
            settings: SMTPListenerSettings(name: "mx", receivers: intake) { _ in session },
            registry: SessionRegistry(), clock: { Timestamp(seconds: 0) })
        let facts = ConnectionFacts(session: 1, client: address, clientPort: 1, local: address, localPort: 25)
        ServerHandler(end.connection, facts: facts, listener: listener).start()
    }

    @Test("gets no message accepted after a reply could not be sent")
    func gone() {
        end.connection.isPaused = true
        end.feed(Array("EHLO a\r\nMAIL FROM:<>\r\nRCPT TO:<b@example.test>\r\nBDAT 2 LAST\r\n\r\n".utf8))
        end.peerHangsUp()
        end.send("250 ok\r\n")
        end.turn()
        #expect(intake.seen.messages == 0 && intake.seen.disconnected == 1)
    }

    @Test("is not read until it has read them")
    func waits() {
        while end.connection.isWritable { end.connection.send([UInt8](repeating: 0, count: 8_192)) }
        end.feed(Array("NOOP\r\n".utf8))
        end.feed(Array("QUIT\r\n".utf8))
        #expect(end.connection.hasUnreadInput)
        while end.nextWrite() != nil { end.turn() }
        #expect(!end.connection.isOpen)
    }
}
