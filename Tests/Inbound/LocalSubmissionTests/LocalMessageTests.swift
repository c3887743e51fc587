import MailValues
import SMTPProtocol
import Testing

@testable import LocalSubmission

@Suite("Messages of local programs")
struct LocalMessageTests {
    private static let anna = LocalUser(name: "anna", fullName: "Anna Doe")

    private static func message(
        _ arguments: [String], _ text: String, user: LocalUser = anna
    ) throws -> LocalMessage {
        let call = try SendmailCall(program: "sendmail", arguments: arguments)
        var input = MessageInput(dotEnds: call.dotEnds)
        input.take(Array(text.utf8)[...])
        input.finish()
        return try LocalMessage(call, content: input.content, user: user)
    }

    struct InputCase: Sendable {
        let text: String
        var dotEnds = true
        let content: String
    }

    @Test(
        "end at a single dot or with the input, and their lines with CRLF, however they are cut",
        arguments: [
            InputCase(text: "a\nb\n.\nc\n", content: "a\r\nb\r\n"),
            InputCase(text: "a\r\nb\r\n.\r\nc\r\n", content: "a\r\nb\r\n"),
            InputCase(text: "a\n.\nc", dotEnds: false, content: "a\r\n.\r\nc\r\n"),
            InputCase(text: "a\n..\n.b\n.", content: "a\r\n..\r\n.b\r\n"),
            InputCase(text: "a\n\nb", content: "a\r\n\r\nb\r\n"),
            InputCase(text: "To: a\r\r\nBcc: b\r\r\n", content: "To: a\r\nBcc: b\r\n"),
            InputCase(text: "", content: ""),
            InputCase(
                text: "X: a\rb\n c\rd\nBcc: e\n\nY: f\rg",
                content: "X: a b\r\n c d\r\nBcc: e\r\n\r\nY: f\rg\r\n"),
            InputCase(text: "From a\rb\nX: a\rReply-To: b\n", content: "From a b\r\nX: a Reply-To: b\r\n"),
            InputCase(text: "10%\r20%\nX: a\rb\n", content: "10%\r20%\r\nX: a\rb\r\n"),
            InputCase(text: "\u{FEFF}To: a\rb\n\n\u{FEFF}c", content: "To: a b\r\n\r\n\u{FEFF}c\r\n"),
        ])
    func lines(_ sample: InputCase) {
        let octets = Array(sample.text.utf8)
        for cut in 0...octets.count {
            var input = MessageInput(dotEnds: sample.dotEnds)
            input.take(octets[..<cut])
            input.take(octets[cut...])
            input.finish()
            #expect(String(decoding: input.content, as: UTF8.self) == sample.content)
        }
    }

    struct RecipientCase: Sendable {
        let arguments: [String]
        let header: String
        let recipients: [String]
        var leftOut: [String] = []
    }

    @Test(
        "go to those on the command line, and with -t to those in the header too",
        arguments: [
            RecipientCase(arguments: ["root"], header: "To: bob", recipients: ["root"]),
            RecipientCase(
                arguments: ["-t"],
                header: "To: Bob <bob@x.org>, root\nCc: c@x.org,\n d@x.org\nBcc: e@x.org, root",
                recipients: ["bob@x.org", "root", "c@x.org", "d@x.org", "e@x.org"]),
            RecipientCase(
                arguments: ["-t", "a@x.org"], header: "To: b@x.org", recipients: ["a@x.org", "b@x.org"]),
            RecipientCase(
                arguments: ["-t"], header: "To: b@x.org\nResent-To: c@x.org", recipients: ["c@x.org"]),
            RecipientCase(
                arguments: ["a@x.org, Bob <b@x.org>", "c@x.org"], header: "X: y",
                recipients: ["a@x.org", "b@x.org", "c@x.org"]),
            RecipientCase(
                arguments: ["-t"], header: "To: Anna Doe, a@x.org\nCc: \"never closed",
                recipients: ["a@x.org"],
                leftOut: ["Anna Doe", "\"never closed"]),
            RecipientCase(arguments: ["-t"], header: "To: jürgen@x.org", recipients: ["jürgen@x.org"]),
            RecipientCase(arguments: ["-t"], header: "To: Anna [Sales] <a@x.org>", recipients: ["a@x.org"]),
            RecipientCase(
                arguments: ["-t"], header: "To: a@x.org, b@", recipients: ["a@x.org"], leftOut: ["b@"]),
            RecipientCase(
                arguments: ["-t"], header: "To: Bob <b@x.org>>, a@x.org", recipients: ["b@x.org", "a@x.org"]),
            RecipientCase(
                arguments: ["-t"], header: "To: \"n, c@x.org, m\" <a@x.org> (o (p), d@x.org, q), b@",
                recipients: ["a@x.org"], leftOut: ["b@"]),
            RecipientCase(
                arguments: ["a@x.org,b@@x.org"], header: "X: y", recipients: ["a@x.org"],
                leftOut: ["b@@x.org"]),
        ])
    func recipients(_ sample: RecipientCase) throws {
        let message = try Self.message(
            sample.arguments, "\(sample.header)\nFrom: a@x.org\n\nTo: body@x.org\n")
        #expect(message.recipients.map(\.description) == sample.recipients)
        #expect(message.leftOut == sample.leftOut)
    }

    @Test("without a usable recipient or with a wrong sender are not sent")
    func wrong() {
        for arguments in [
            [], ["-t"], ["a b"], ["<a@x.org"], ["-f", "a@x.org, b@x.org", "c"], ["-f", "a b", "c"],
        ] {
            #expect(throws: LocalMessage.Problem.self) { try Self.message(arguments, "Subject: x\n\n") }
        }
    }

    struct AuthorCase: Sendable {
        var arguments: [String] = []
        var fullName = "Anna Doe"
        var text = "Subject: x\n\n"
        let first: String
        var sender = "anna"
    }

    @Test(
        "get a From where they have none, with the user's full name",
        arguments: [
            AuthorCase(first: "From: Anna Doe <anna>"),
            AuthorCase(fullName: "", first: "From: anna"),
            AuthorCase(arguments: ["-F", "Doe, Anna"], first: "From: \"Doe, Anna\" <anna>"),
            AuthorCase(fullName: "Jürgen", first: "From: =?UTF-8?Q?J=C3=BCrgen?= <anna>"),
            AuthorCase(
                arguments: ["-f", "a@x.org"], first: "From: Anna Doe <a@x.org>", sender: "a@x.org"),
            AuthorCase(arguments: ["-f", "<>"], first: "From: Anna Doe <anna>", sender: ""),
            AuthorCase(text: "From: b@x.org\n\n", first: "From: b@x.org"),
            AuthorCase(text: "From anna Tue Dec 22\nSubject: x\n\n", first: "From: Anna Doe <anna>"),
            AuthorCase(text: "no header at all\n", first: "From: Anna Doe <anna>"),
            AuthorCase(fullName: "a\r\nBcc: b", first: "From: \"aBcc: b\" <anna>"),
        ])
    func author(_ sample: AuthorCase) throws {
        let message = try Self.message(
            sample.arguments + ["root"], sample.text, user: LocalUser(name: "anna", fullName: sample.fullName)
        )
        let lines = String(decoding: message.content, as: UTF8.self).split(separator: "\r\n")
        #expect(lines.first.map(String.init) == sample.first)
        #expect(!lines.dropFirst().contains { $0.hasPrefix("From") })
        #expect(message.sender.description == sample.sender)
    }

    @Test(
        "that are text alone keep all of it behind the header",
        arguments: [
            (" 10:00:00 up 3 days\n", " 10:00:00 up 3 days\r\n"), ("disk full\n", "disk full\r\n"),
            ("\n x\n", " x\r\n"),
        ])
    func textAlone(_ text: String, _ body: String) throws {
        let content = try Self.message(["root"], text).content
        #expect(String(decoding: content, as: UTF8.self) == "From: Anna Doe <anna>\r\n\r\n" + body)
    }

    @Test(
        "that are a long log without a blank line have the log as their text, and never Bcc",
        arguments: ["", "Subject: x\r\n", "error: first\r\nBcc: b@x.org\r\n"],
        ["error: disk full\r\n", "the disk is full\r\n"])
    func longLog(_ header: String, _ line: String) throws {
        let log = String(repeating: line, count: 15_000)
        let content = try Self.message(["root"], header + log).content
        #expect(content.elementsEqual("From: Anna Doe <anna>\r\n\(header)\r\n\(log)".utf8))
    }

    @Test("come back whole in a report, unless the caller asks for the header")
    func returned() throws {
        #expect(try SendmailCall(program: "sendmail", arguments: []).dsnReturn == .full)
    }

    @Test(
        "are counted by mailq in the words of Postfix",
        arguments: [
            (0, "Mail queue is empty"), (1, "-- 2 Kbytes in 1 Request."), (36, "-- 2 Kbytes in 36 Requests."),
        ])
    func total(_ count: Int, _ line: String) {
        let summary =
            #"{"rows":[{"messages":7,"octets":9}],"total":{"key":"total","messages" : \#(count),"octets":2100}}"#
        #expect(QueueTotal(summary: summary)?.description == line)
        #expect(QueueTotal(summary: "{}") == nil)
    }

    @Test("name users as the system does")
    func users() throws {
        #expect(LocalUser(name: "anna", comment: "& Doe,Room 5,,").fullName == "Anna Doe")
        let message = try Self.message(["root"], "\n", user: LocalUser(name: "DOMAIN\\anna", fullName: ""))
        #expect(message.sender.description == "\"DOMAIN\\\\anna\"")
    }

    @Test(
        "end with the status that callers know",
        arguments: [
            (Reply(550, EnhancedStatus(5, 1, 1), ""), SendmailExit.noUser),
            (Reply(550, EnhancedStatus(5, 1, 2), ""), .noHost),
            (Reply(553, EnhancedStatus(5, 1, 3), ""), .data),
            (Reply(552, EnhancedStatus(5, 3, 4), ""), .data),
            (Reply(550, EnhancedStatus(5, 7, 1), ""), .notPermitted),
            (Reply(554, nil, ""), .unavailable),
            (Reply(451, EnhancedStatus(4, 3, 0), ""), .temporary),
        ])
    func status(_ reply: Reply, _ exit: SendmailExit) {
        #expect(SendmailExit(reply) == exit)
        #expect(SendmailExit.worst([.accepted, exit]) == exit)
        #expect(SendmailExit.worst([exit, .temporary]) == .temporary)
    }

    @Test("find the node where it has written its address")
    func address() {
        for text in ["127.0.0.1:2525", "[::1]:25"] {
            #expect(InsideAddress(text + "\n")?.description == text)
        }
        for text in ["", "none\n", "127.0.0.1", "127.0.0.1:0", "host:25"] {
            #expect(InsideAddress(text) == nil)
        }
    }

    @Test("of programs that speak SMTP themselves may end their lines with LF")
    func commands() {
        var input = CommandInput()
        let text = [
            input.converted(Array("HELO a\nQUIT\r".utf8)[...]), input.converted(Array("\n".utf8)[...]),
        ]
        #expect(String(decoding: text.joined(), as: UTF8.self) == "HELO a\r\nQUIT\r\n")
        #expect(input.farewell == [])
        let ends: [(String, String?)] = [("RSET\n", "QUIT\r\n"), ("quit", "\r\n"), ("\n.", nil)]
        for (text, farewell) in ends {
            _ = input.converted(Array(text.utf8)[...])
            #expect(input.farewell == farewell.map { Array($0.utf8) })
        }
    }

    @Test("have long lines folded without cutting an address or a character")
    func longLines() throws {
        let names = (0..<200).map { "user\($0)@example.org" }
        let text = "From: a\nTo: \(names.joined(separator: ","))\n\n" + String(repeating: "ü", count: 2_000)
        let message = try Self.message(["-t"], text)
        #expect(message.recipients.map(\.description) == names)
        #expect(message.content.split(separator: 0x0A).allSatisfy { $0.count <= MessageInput.lineOctets + 1 })
        #expect(String(decoding: message.content, as: UTF8.self).count { $0 == "ü" } == 2_000)
    }

    @Test(
        "keep the counted octets of BDAT as they are",
        arguments: [
            ("BDAT 4 LAST\na\nb\nQUIT\n", "BDAT 4 LAST\r\na\nb\nQUIT\r\n"),
            ("DATA\nBDAT 4\na\n.\n", "DATA\r\nBDAT 4\r\na\r\n.\r\n"),
        ])
    func chunks(_ text: String, _ sent: String) {
        var input = CommandInput()
        #expect(input.converted(Array(text.utf8)[...]) == Array(sent.utf8))
    }
}
