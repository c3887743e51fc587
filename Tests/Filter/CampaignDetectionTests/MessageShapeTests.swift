import FilterValues
import MailValues
import MessageAnalysis
import Testing

@testable import CampaignDetection

@Suite("The approximate fingerprints of a message")
struct MessageShapeTests {
    private func shape(
        _ body: String, type: String = "text/plain", above: String = "", proven: String? = nil
    ) -> [Fingerprint] {
        let text = "\(above)From: a@a.test\r\nMIME-Version: 1.0\r\nContent-Type: \(type)\r\n\r\n\(body)\r\n"
        return MessageShape.fingerprints(
            of: MessageView(MessageOctets(Array(text.utf8))), wordHashes: [], provenDomain: proven)
    }

    @Test(
        "links count by their domains, and by their paths where anybody can publish",
        arguments: [
            ("https://x.one.com/1 https://two.com/", "http://two.com/2 https://y.one.com/", true),
            ("https://one.com/", "https://two.com/", false),
            ("https://one.com/ https://aka.ms/o0ukef", "https://one.com/", true),
            ("https://a.sharepoint.com/1", "https://b.sharepoint.com/1", false),
            ("https://a.blob.core.windows.net/1", "https://b.blob.core.windows.net/1", false),
            (
                "https://urldefense.com/v3/__https://one.com", "https://urldefense.com/v3/__https://two.com",
                false
            ),
            ("https://bit.ly/1", "https://bit.ly/2", false),
            ("https://one.com/ https://own.com/", "https://one.com/", true),
        ])
    func links(first: String, second: String, isEqual: Bool) {
        #expect(shape(first, proven: "own.com").map(\.kind) == [.links])
        #expect((shape(first, proven: "own.com") == shape(second)) == isEqual)
    }

    @Test("only the first 8 domains of links count")
    func linkLimit() {
        func links(_ count: Int) -> [Fingerprint] {
            shape((1...count).map { "https://host\($0).com/" }.joined(separator: " "))
        }
        let most = MessageShape.linkHostsMost
        #expect(links(most) == links(most + 1) && links(most) != links(most - 1))
    }

    @Test("a structure needs 40 HTML elements, and ignores the text and the fields of servers")
    func structure() {
        func page(_ count: Int, _ word: String = "a", above: String = "") -> [Fingerprint] {
            shape(String(repeating: "<br>\(word)", count: count), type: "text/html", above: above)
        }
        let least = MessageShape.tagsLeast
        #expect(page(least - 1).isEmpty && page(least).map(\.kind) == [.structure])
        #expect(page(least) == page(least, "b", above: "Received: by mx\r\n"))
        #expect(page(least) != page(least + 1))
    }

    @Test(
        "at most 2 attachments count, and no pictures or small files",
        arguments: [
            ("application/pdf", 1024, 2), ("application/pdf", 1023, 0), ("image/png", 1024, 0),
        ])
    func files(type: String, size: Int, count: Int) {
        let parts = ["a", "b", "c"].map {
            "--b\r\nContent-Type: \(type)\r\nContent-Disposition: attachment; filename=\($0)\r\n\r\n"
                + String(repeating: $0, count: size) + "\r\n"
        }
        let found = shape(parts.joined() + "--b--", type: "multipart/mixed; boundary=b")
        #expect(Set(found).count == count && found.allSatisfy { $0.kind == .file })
    }
}
