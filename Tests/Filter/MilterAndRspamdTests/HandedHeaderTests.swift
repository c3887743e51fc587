import MessageFormat
import Testing

@testable import MilterAndRspamd

@Suite("The header that spamc gets back")
struct HandedHeaderTests {
    @Test(
        "has our fields and no forged one, and loses nothing else",
        arguments: [
            ("X-Spam-Flag: NO\nA: 1\n\n", "Own: 1\nA: 1\n\n"),
            ("Return-Path: <>\r\nA: 1\r\n\r\n", "Return-Path: <>\r\nOwn: 1\r\nA: 1\r\n\r\n"),
            ("From a\nA: 1\n\n", "From a\nOwn: 1\nA: 1\n\n"),
            ("A: 1\nno field\nX-Spam-Flag: NO\n\n", "Own: 1\nA: 1\n\nno field\nX-Spam-Flag: NO\n\n"),
            ("A: 1\nA: 2\nX-Spam: 3\nX-Spam: 4\n\n", "Own: 1\nA: 1\nA: 2\n\nX-Spam: 3\nX-Spam: 4\n\n"),
        ])
    func tagged(given: String, expected: String) {
        var rules = HeaderRules(authenticationServiceIDs: [])
        (rules.removesSpamFields, rules.limits.fieldCount) = (true, 3)
        let header = HandedHeader(Array((given + "body").utf8), rules: rules)
        for body in ["", "body"] {
            let octets = header.tagged(with: Array("Own: 1\r\n".utf8), withBody: !body.isEmpty)
            #expect(String(decoding: octets, as: UTF8.self) == expected + body)
        }
    }
}
