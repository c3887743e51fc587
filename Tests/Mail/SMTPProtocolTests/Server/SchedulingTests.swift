import MailValues
import Testing

@testable import SMTPProtocol

@Suite("Start time, expiry and priority in MAIL")
struct SchedulingTests {
    private func greeted(offers: Bool = true) -> (talk: ServerConversation, ehlo: String) {
        var (options, facts) = (SessionOptions.testing, ConnectionFacts.testing)
        (options.offersScheduling, facts.connectedAt) = (offers, Timestamp(seconds: 1_800_000_000))
        var talk = ServerConversation(options, facts: facts)
        talk.receive("EHLO client.example\r\n")
        let ehlo = talk.takeSent()
        return (talk, ehlo)
    }

    @Test("only a listener for own clients announces and understands them", arguments: [true, false])
    func offer(offers: Bool) {
        var (talk, ehlo) = greeted(offers: offers)
        for line in ["-DELIVERBY\r\n", "-MT-PRIORITY\r\n", " FUTURERELEASE 604800 2027-01-22T08:00:00Z\r\n"] {
            #expect(ehlo.contains(line) == offers)
        }
        talk.receive("MAIL FROM:<a@b.example> holdfor=60 BY=+120;RT MT-PRIORITY=-9\r\n")
        #expect(talk.sentCodes == [offers ? "250 " : "555 "])
        guard case .mail(let command)? = talk.questions.last else { return }
        #expect(command.request.start == .after(.seconds(60)) && command.request.priority == -9)
        #expect(command.request.expiry == .after(.seconds(120)))
    }

    @Test(
        "a wrong parameter is refused",
        arguments: [
            ("HOLDFOR=0", 501), ("HOLDFOR=1000000000", 501), ("HOLDFOR", 501), ("HOLDFOR=1 HOLDUNTIL=x", 501),
            ("BY=0;R", 501), ("BY=-5;R", 501), ("BY=5", 501), ("BY=;R", 501), ("BY=-;", 501), ("BY=5;X", 501),
            ("BY=5;R BY=5;R", 501), ("BY=-5;N", 555), ("MT-PRIORITY=10", 501), ("MT-PRIORITY=+1", 501),
            ("MT-PRIORITY=-0", 501), ("MT-PRIORITY=1 MT-PRIORITY=1", 501),
        ])
    func wrong(parameters: String, code: Int) {
        var talk = greeted().talk
        talk.receive("MAIL FROM:<a@b.example> \(parameters)\r\n")
        #expect(talk.sentCodes == ["\(code) "])
    }
}

@Suite("Recipients that the receiver declines")
struct DecliningTests {
    @Test("they are no errors, unlike unknown ones", arguments: ["listed", "never"])
    func inOneMessage(name: String) {
        var talk = ServerConversation()
        talk.receive("EHLO client.example\r\nMAIL FROM:<a@b.example>\r\n")
        talk.receive(String(repeating: "RCPT TO:<\(name)@c.example>\r\n", count: 50))
        talk.receive("RCPT TO:<good@c.example>\r\nDATA\r\nA: b\r\n\r\n.\r\n")
        #expect(talk.messages.count == (name == "listed" ? 1 : 0) && talk.isClosed == (name == "never"))
    }

    @Test("a client that pipelines one message for each of them keeps its session")
    func inManyMessages() {
        var talk = ServerConversation()
        talk.receive("EHLO client.example\r\n")
        for _ in 0..<150 {
            talk.receive("MAIL FROM:<a@b.example>\r\nRCPT TO:<listed@c.example>\r\nDATA\r\nRSET\r\n")
        }
        #expect(!talk.isClosed)
    }

    @Test(
        "one message after a deferred recipient is no error, but further content is",
        arguments: ["DATA\r\n", String(repeating: "BDAT 1\r\nx", count: 30) + "BDAT 0 LAST\r\n"])
    func deferred(content: String) {
        var talk = ServerConversation()
        talk.receive("EHLO client.example\r\n")
        for _ in 0..<30 {
            talk.receive("RSET\r\nMAIL FROM:<a@b.example>\r\nRCPT TO:<later@c.example>\r\n" + content)
        }
        #expect(!talk.isClosed)
        talk.receive(String(repeating: content, count: 20))
        #expect(talk.isClosed)
    }

    @Test("chunks after a deferred recipient are errors beyond the size of a message")
    func endlessChunks() {
        var talk = ServerConversation()
        talk.receive("EHLO client.example\r\nMAIL FROM:<a@b.example>\r\nRCPT TO:<later@c.example>\r\n")
        let excused = talk.session.settings.limits.messageOctets / ServerSession.excusedChunkOctetsLeast
        talk.receive(String(repeating: "BDAT 1\r\nx", count: excused + 19))
        #expect(!talk.isClosed)
        talk.receive("BDAT 1\r\nx")
        #expect(talk.isClosed)
    }
}
