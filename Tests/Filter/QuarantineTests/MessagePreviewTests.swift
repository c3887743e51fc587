import Testing

@testable import Quarantine

@Suite("The preview of a quarantined message")
struct MessagePreviewTests {
    private func multipart(_ kind: String, _ parts: [String]) -> MessagePreview {
        let body = parts.map { "--b\r\n\($0)\r\n" }.joined() + "--b--\r\n"
        return MessagePreview(Array("Content-Type: multipart/\(kind); boundary=b\r\n\r\n\(body)".utf8))
    }

    @Test("it shows the text of the HTML alternative, and where each link leads")
    func alternatives() {
        let html = "<script>run()</script><p>Pay <a href=\"https://evil.example/\">your bank</a></p>"
        let preview = multipart(
            "alternative",
            ["Content-Type: text/plain\r\n\r\nharmless", "Content-Type: text/html\r\n\r\n\(html)"])
        #expect(preview.text.split(whereSeparator: \.isWhitespace) == ["Pay", "your", "bank"])
        #expect(preview.links.map { "\($0.shown) \($0.target)" } == ["your bank https://evil.example/"])
        #expect(preview.header.hasPrefix("Content-Type: multipart/alternative") && !preview.isCut)
    }

    @Test("it lists an attachment by name, and does not show its content")
    func attachments() {
        let preview = multipart(
            "mixed", ["\r\nHello", "Content-Disposition: attachment; filename=\"<b>.txt\"\r\n\r\nsecret"])
        #expect(preview.parts.map(\.depth) == [0, 1, 1] && preview.parts.last?.name == "<b>.txt")
        #expect(preview.text.contains("Hello") && !preview.text.contains("secret"))
    }

    @Test("text, parts and links are cut at their limits")
    func limits() {
        let lines = String(repeating: "some words\r\n", count: MessagePreview.textOctetsLongest / 8)
        let long = MessagePreview(Array("Subject: long\r\n\r\n\(lines)".utf8))
        #expect(long.isCut && long.text.utf8.count == MessagePreview.textOctetsLongest)
        let many = multipart("mixed", (0...MessagePreview.itemsMost).map { "\r\nhttps://host\($0).example/" })
        #expect(
            [many.parts.count, many.links.count] == [MessagePreview.itemsMost, MessagePreview.itemsMost])
    }
}
