import HTTPMessages
import MailValues
import MessageFormat
import SMTPProtocol
import Testing

@testable import Injection

@Suite("Messages from injection requests")
struct InjectRequestTests {
    private func request(
        _ content: String, recipient: String = "", more: String = "", limits: SessionLimits = SessionLimits()
    ) throws(RequestError) -> InjectRequest {
        let text = """
            {"envelope_sender": "a@from.example", "content": \(content), \(more)
             "recipients": [{\(recipient) "email": "b@to.example"}]}
            """
        return try InjectRequest(Array(text.utf8), limits: limits)
    }

    private func message(_ request: InjectRequest) throws(RecipientError) -> String {
        String(decoding: try request.submission(for: request.recipients[0]).content, as: UTF8.self)
    }

    @Test("the request names the mailing, the kind, the times and the priority")
    func delivery() throws {
        let more = #""mailing": "a", "kind": "bulk", "priority": -2, "not_before": "2030-05-17T09:00:00Z","#
        let made = try request(#""A: b""#, more: more)
        let asked = try made.submission(for: made.recipients[0]).mail.request
        #expect(asked.mailing == "a" && asked.kind == .bulk && asked.priority == -2)
        #expect(asked.start == .at("2030-05-17T09:00:00Z") && asked.expiry == nil)
    }

    @Test(
        "a wrong one of these refuses the request",
        arguments: [
            #""mailing": "a\nb""#, #""mailing": """#, #""kind": "urgent""#, #""priority": 10"#,
            #""priority": "1""#,
            #""expires": "soon""#,
        ])
    func wrongDelivery(member: String) {
        let error = #expect(throws: RequestError.self) { try request(#""A: b""#, more: member + ",") }
        #expect(error?.status == 422)
    }

    @Test("a whole message gets its values, CRLF and missing fields, and is otherwise unchanged")
    func whole() throws {
        let made = try request(
            #""X-Kept:  a\n\tb\nTo: \"{{ name }}\" <{{email}}>\n\n{{ order.id }} {{ a }} \ud83d\ude00""#,
            recipient: #""name": "B", "substitutions": {"a": true},"#,
            more: #""substitutions": {"a": "no", "order": {"id": 1.50}},"#)
        #expect(
            try message(made) == "X-Kept:  a\r\n\tb\r\nTo: \"B\" <b@to.example>\r\nFrom: a@from.example\r\n"
                + "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
                + "Content-Transfer-Encoding: 8bit\r\n\r\n1.50 true 😀\r\n")
        let complete = try request(#""from: c@d\nContent-type: text/html\n\nä""#)
        #expect(try message(complete) == "from: c@d\r\nContent-type: text/html\r\n\r\nä\r\n")
        #expect(try made.submission(for: made.recipients[0]).mail.body == .eightBitMIME)
    }

    @Test(
        "a value cannot add a field or an address",
        arguments: [
            ("Subject: {{name}}", #"x\r\nBcc: e@x"#, "Subject: x  Bcc: e@x"),
            ("Subject: {{name}}", "=?a?b?c?=", "Subject: =?UTF-8?B?PT9hP2I/Yz89?="),
            ("Subject: Hi {{name}}", "Jö Bä", "Subject: Hi =?UTF-8?B?SsO2IELDpA==?="),
            (#"To: \"{{name}}\" <{{email}}>"#, #"\" <e@x>, \""#, #"To: "\" <e@x>, \"" <b@to.example>"#),
            ("To: {{name}} <{{email}}>", "e@x, B", #"To: "e@x, B" <b@to.example>"#),
            ("To: {{email}} ({{name}})", "), e@x (", #"To: b@to.example (\), e@x \()"#),
            ("To: {{to_header}}", #"J\"ö"#, "To: =?UTF-8?B?SiLDtg==?= <b@to.example>"),
            ("Subject: =?UTF-8?B?w6Q=?= {{name}}", "ö", "Subject: =?UTF-8?B?w6Q=?= =?UTF-8?B?IMO2?="),
            ("Subject: {{name}} =?UTF-8?B?w6Q=?=", "ö", "Subject: =?UTF-8?B?w7Yg?= =?UTF-8?B?w6Q=?="),
            ("Reply-To: {{name}}", #"\"a b\"@c.example"#, #"Reply-To: "a b"@c.example"#),
            ("To: {{name}}:;", "All", "To: All:;"),
            ("List-Help: <https://x/?t={{name}}>", "a b=ü>", "List-Help: <https://x/?t=a%20b%3D%C3%BC%3E>"),
            ("List-Help: <https://x/?t={{name}}>", "a+x@c", "List-Help: <https://x/?t=a%2Bx%40c>"),
            ("List-Help: <mailto:{{name}}>", "a+x@c", "List-Help: <mailto:a%2Bx@c>"),
            ("List-Help: <{{name}}>", "https://x/ü?a=%20>", "List-Help: <https://x/%C3%BC?a=%20%3E>"),
            (
                "List-Help: {{name}}", "<https://x/?a=b>, <mailto:a@c>",
                "List-Help: <https://x/?a=b>, <mailto:a@c>"
            ),
        ])
    func headerText(field: String, name: String, expected: String) throws {
        #expect(
            try message(request("\"\(field)\"", recipient: "\"name\": \"\(name)\",")) == expected
                + "\r\nFrom: a@from.example\r\n\r\n"
        )
    }

    @Test(
        "a value that cannot be written fails the recipient",
        arguments: [
            ("Reply-To: {{ v }}", #""Ann <ann@news.example>""#), ("Cc: A <{{ v }}>", #""ann""#),
            ("List-Help: <https://x/{{ v }}>", "\"\(String(repeating: "a", count: 1000))\""),
            ("Subject: {{ v }}", "null"),
        ])
    func unwritable(field: String, value: String) throws {
        let made = try request("\"\(field)\"", recipient: #""substitutions": {"v": \#(value)},"#)
        #expect(#expect(throws: RecipientError.self) { try message(made) }?.reply.code == 554)
    }

    @Test("an attached message is not encoded, and cannot end its part")
    func attachedMessage() throws {
        let attachment = #"{"content_type": "message/rfc822", "data": "A: b\n\n--=_mixed\nä"}"#
        let text = try message(request(#"{"text_body": "t", "attachments": [\#(attachment)]}"#))
        #expect(text.contains("\r\n\r\nA: b\r\n\r\n--=_mixed\r\nä\r\n") && text.contains("Encoding: 8bit"))
        #expect(!text.contains("base64") && !text.contains("boundary=\"=_mixed"))
    }

    @Test(
        "JSON in UTF-16 is refused by that name",
        arguments: [[0xFF, 0xFE], [0x7B, 0], [0, 0x7B]] as [[UInt8]])
    func encoding(start: [UInt8]) {
        #expect(
            #expect(throws: RequestError.self) { try JSON(start) }?.description.contains("UTF-16") == true)
    }

    @Test("a long subject is folded, and reads the same", arguments: ["ä€ x", "x", "word "])
    func folding(unit: String) throws {
        let subject = String(repeating: unit, count: HeaderText.wordOctetsLongest + 1) + "."
        let field = try HeaderText.field("Subject", [.init(octets: Array(subject.utf8), source: .value)])
        #expect(field.split(separator: 0x0A).allSatisfy { $0.count <= 77 })
        #expect(EncodedWords.decoded(unfolded(field.dropFirst(8))) == Array(subject.utf8))
    }

    @Test("parts become a MIME message, and values in HTML are escaped")
    func parts() throws {
        let text = try message(
            request(
                """
                {"from": {"email": "a@from.example", "name": "A, B"}, "subject": "s", "text_body": "{{name}} ",
                 "html_body": "<p>{{name}}</p>", "attachments": [
                  {"content_type": "image/gif", "content_id": "i", "base64": true, "data": "R0lG\\nODlh"},
                  {"content_type": "text/csv", "file_name": "ä\\n.csv", "data": "x"}]}
                """, recipient: #""name": "<ö>","#))
        let expected = [
            "From: \"A, B\" <a@from.example>\r\n", "multipart/mixed", "multipart/related",
            "multipart/alternative",
            "\r\n<=C3=B6>=20\r\n", "<p>&#60;=C3=B6&#62;</p>", "Content-ID: <i>", "\r\nR0lGODlh\r\n",
            "text/csv; charset=utf-8", "filename*=UTF-8''%C3%A4%0A.csv",
        ]
        for part in expected { #expect(text.contains(part), "\(part)") }
    }

    @Test(
        "what is not supported is refused by name",
        arguments: [
            (#""A: b""#, #""deferred_spool": true,"#, "`deferred_spool`"),
            (#""A: b""#, #""trace_headers": {"received_header": true},"#, "`trace_headers`"),
            (#""A: b""#, #""template_dialect": "Handlebars","#, "`template_dialect`"),
            (#""A: b""#, #""substitutions": {"to_header": "x"},"#, "`substitutions.to_header`"),
            (#"{"attachments": [{"content_type": "message/rfc822", "data": "\u0000"}]}"#, "", "NUL"),
            (#""A: b""#, #""colour": 1,"#, "`colour`"), (#""A: b""#, #""content": 1,"#, "repeated"),
            (#""A: {% if a %}""#, "", "template syntax"), (#""A: {{ a | upper }}""#, "", "template syntax"),
            (#""A: {{""#, "", "template syntax"), (#""Hello""#, "", "header fields"),
            (#""A: \ud83d""#, "", "JSON"), ("{}", "", "`text_body`"),
            (#"{"text_body": "", "headers": {"A\nB": ""}}"#, "", "`content.headers.A?B`"),
            (#"{"text_body": "", "headers": {"Content-Type": ""}}"#, "", "already set"),
            (
                #"{"attachments": [{"content_type": "a/b\nC: d", "data": ""}]}"#, "",
                "attachments[0].content_type"
            ),
        ])
    func refusals(content: String, more: String, expected: String) {
        let error = #expect(throws: RequestError.self) { try request(content, more: more) }
        #expect(error?.description.contains(expected) == true)
    }

    @Test("Static leaves braces alone")
    func staticText() throws {
        #expect(
            try message(request(#""A: {{ a }}""#, more: #""template_dialect": "Static","#))
                == "A: {{ a }}\r\nFrom: a@from.example\r\n\r\n")
    }

    @Test(
        "a missing value or a limit fails only the recipient",
        arguments: [
            ("{{ nobody }}", 554), ("{{email}}{{email}}", 552), ("a\\na\\na\\na\\na\\na", 552),
            ("0123456789", 552),
        ])
    func recipientLimits(body: String, code: UInt16) throws {
        var limits = SessionLimits()
        (limits.messageOctets, limits.textLineOctets) = (20, 10)
        let made = try request("\"From:\\n\\n\(body)\"", limits: limits)
        #expect(#expect(throws: RecipientError.self) { try message(made) }?.reply.code == code)
    }

    @Test("recipients, nesting, values and names are limited")
    func requestLimits() {
        var limits = SessionLimits()
        limits.recipientCount = 0
        #expect(#expect(throws: RequestError.self) { try request(#""A: b""#, limits: limits) }?.status == 413)
        let deep = Array(repeating: UInt8(ascii: "["), count: JSON.nestingDeepest + 2)
        #expect(#expect(throws: RequestError.self) { try JSON(deep) }?.status == 413)
        #expect(
            #expect(throws: RequestError.self) { try JSON(Array("[1,2]".utf8), valuesMost: 2) }?.status == 413
        )
        let (name, label) = (Content.fieldNameOctetsLongest + 1, Entity.labelOctetsLongest + 1)
        #expect(throws: RequestError.self) { try request("\"\(String(repeating: "A", count: name)): b\"") }
        let file = #""file_name": "\#(String(repeating: "a", count: label))""#
        #expect(throws: RequestError.self) {
            try request(#"{"attachments": [{"content_type": "a/b", "data": "", \#(file)}]}"#)
        }
    }
}
