import MailValues
import SMTPProtocol
import Testing

struct ReplyCase: Sendable, CustomTestStringConvertible {
    enum Outcome: Equatable {
        case reply(Reply)
        case error(ReplyError)
        case incomplete
    }
    var octets: [UInt8]
    var outcome: Outcome

    init(_ text: String, _ outcome: Outcome) {
        octets = Array(text.utf8)
        self.outcome = outcome
    }
    var testDescription: String { String(decoding: octets.prefix(60), as: UTF8.self) }

    /// What a parser finds when the octets come in these pieces.
    func parse(cutAt cuts: [Int]) -> Outcome {
        var parser = ReplyParser()
        var start = 0
        for end in cuts + [octets.count] {
            let outcome: Outcome? = octets[start..<end].withUnsafeBytes { piece in
                var offset = 0
                do throws(ReplyError) {
                    return try parser.consume(piece, from: &offset) ? .reply(parser.reply) : nil
                } catch { return .error(error) }
            }
            if let outcome { return outcome }
            start = end
        }
        return .incomplete
    }
}

@Suite("A peer's reply")
struct ClientReplyParserTests {
    static let cases: [ReplyCase] = [
        ReplyCase("250 ok\r\n", .reply(Reply(250, nil, "ok"))),
        ReplyCase("250\r\n", .reply(Reply(250, nil, ""))),  // RFC 5321 §4.2
        ReplyCase("250 \r\n", .reply(Reply(250, nil, ""))),
        ReplyCase("250-one\r\n250-two\r\n250 three\r\n", .reply(Reply(250, nil, "one\ntwo\nthree"))),
        ReplyCase("250-one\r\n250\r\n", .reply(Reply(250, nil, "one\n"))),
        ReplyCase("550 5.1.1 no such user\r\n", .reply(Reply(550, EnhancedStatus(5, 1, 1), "no such user"))),
        ReplyCase(
            "550-5.1.1 no\r\n550 5.1.1 user\r\n", .reply(Reply(550, EnhancedStatus(5, 1, 1), "no\nuser"))),
        ReplyCase("550-5.1.1 no\r\n550 user\r\n", .reply(Reply(550, EnhancedStatus(5, 1, 1), "no\nuser"))),
        // RFC 2034 §4
        ReplyCase("550 4.1.1 another class\r\n", .reply(Reply(550, nil, "4.1.1 another class"))),
        ReplyCase("250 2.0.0\r\n", .reply(Reply(250, EnhancedStatus(2, 0, 0), ""))),
        ReplyCase("250 2.0.0.1 x\r\n", .reply(Reply(250, nil, "2.0.0.1 x"))),
        ReplyCase("250 2.0000.0 x\r\n", .reply(Reply(250, nil, "2.0000.0 x"))),
        ReplyCase("571 x\r\n", .reply(Reply(571, nil, "x"))),
        ReplyCase("250 a\u{7}b\u{E9}\r\n", .reply(Reply(250, nil, "a?b??"))),
        ReplyCase("250 a\rb\r\n", .reply(Reply(250, nil, "a?b"))),
        // LF alone ends a line too.
        ReplyCase("250 ok\n", .reply(Reply(250, nil, "ok"))),
        ReplyCase("250\n", .reply(Reply(250, nil, ""))),
        ReplyCase("250-one\n250-two\r\n250 three\n", .reply(Reply(250, nil, "one\ntwo\nthree"))),
        ReplyCase("\n", .incomplete),
        ReplyCase(
            "250 " + String(repeating: "x", count: 3_000) + "\n",
            .reply(Reply(250, nil, String(repeating: "x", count: 2_044)))),
        ReplyCase("250-ok\r\n", .incomplete),
        ReplyCase("250 ok\r", .incomplete),
        ReplyCase("", .incomplete),
        ReplyCase("150 x\r\n", .error(.malformed)),
        ReplyCase("650 x\r\n", .error(.malformed)),
        // A line without a code is text, and the reply goes on.
        ReplyCase("\r\n", .incomplete),
        ReplyCase("25\r\n", .incomplete),
        ReplyCase("2500 x\r\n", .incomplete),
        ReplyCase("250_x\r\n", .incomplete),
        ReplyCase(" 250 x\r\n", .incomplete),
        ReplyCase("HTTP/1.1 200 OK\r\n", .incomplete),
        ReplyCase(
            "thanks\r\n250 2.0.0 queued\r\n", .reply(Reply(250, EnhancedStatus(2, 0, 0), "thanks\nqueued"))),
        ReplyCase("250-a\r\nb\r\n250 c\r\n", .reply(Reply(250, nil, "a\nb\nc"))),
        ReplyCase("250\tok\r\n", .reply(Reply(250, nil, "ok"))),
        // The last code counts.
        ReplyCase("250-taken\r\n251 queued\r\n", .reply(Reply(251, nil, "taken\nqueued"))),
        ReplyCase(
            "220-mx ESMTP\r\n521 5.7.1 blocked using list.example\r\n",
            .reply(Reply(521, EnhancedStatus(5, 7, 1), "mx ESMTP\nblocked using list.example"))),
        // A long acceptance is an acceptance.
        ReplyCase(
            String(repeating: "250-x\r\n", count: 300) + "250 ok\r\n",
            .reply(Reply(250, nil, String(repeating: "x\n", count: 300) + "ok"))),
        ReplyCase(
            "250 " + String(repeating: "x", count: 70_000) + "\r\n",
            .reply(Reply(250, nil, String(repeating: "x", count: 2_044)))),
        ReplyCase(
            "250 " + String(repeating: "x", count: 3_000) + "\r\n",
            .reply(Reply(250, nil, String(repeating: "x", count: 2_044)))),
    ]

    @Test("is read as it stands", arguments: cases)
    func reads(_ sample: ReplyCase) {
        #expect(sample.parse(cutAt: []) == sample.outcome)
    }

    @Test("is read the same at every cut", arguments: cases)
    func anyCut(_ sample: ReplyCase) {
        for cut in 0...min(sample.octets.count, 300) { #expect(sample.parse(cutAt: [cut]) == sample.outcome) }
        #expect(sample.parse(cutAt: Array(stride(from: 1, to: sample.octets.count, by: 1))) == sample.outcome)
    }

    @Test("that does not end is given up", arguments: ["250-x\r\n", "250-x\n", "x\r\n", "x"])
    func endless(_ part: String) {
        let count = ReplyLimits().replyOctets / part.utf8.count + 1
        let sample = ReplyCase(String(repeating: part, count: count), .error(.tooLong))
        #expect(sample.parse(cutAt: [70_000]) == sample.outcome)
    }

    @Test("of many lines is kept in bounds")
    func boundedText() {
        let line = "250-" + String(repeating: "x", count: 1_000) + "\r\n"
        let sample = ReplyCase(String(repeating: line, count: 50) + "250 end\r\n", .incomplete)
        guard case .reply(let reply) = sample.parse(cutAt: []) else {
            Issue.record("the reply was not read")
            return
        }
        #expect(reply.text.utf8.count <= ReplyLimits().textOctets)
    }

    @Test("leaves what follows it where it is")
    func consumesOne() throws {
        let octets = Array("250 one\r\n550 two\r\n".utf8)
        var parser = ReplyParser()
        var offset = 0
        let replies = try octets.withUnsafeBytes { all in
            var replies: [Reply] = []
            while try parser.consume(all, from: &offset) {
                replies.append(parser.reply)
                if offset == all.count { break }
            }
            return replies
        }
        #expect(replies == [Reply(250, nil, "one"), Reply(550, nil, "two")])
    }
}
