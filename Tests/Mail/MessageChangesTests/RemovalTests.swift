import MessageChanges
import Testing

@Suite("Removing the node's texts from a delivered message")
struct RemovalTests {
    private let change = rule {
        ($0.subjectTag, $0.banner) = ("[Außen]", Notice(.banner, text: "Not from a colleague"))
    }

    private func removed(_ text: String) -> String {
        Sample.text([change].removingTexts(from: Sample.octets(text)))
    }

    @Test(
        "the tag and the banner of each alternative are removed", arguments: ["", "From a@b.example Mon\n"])
    func removes(separator: String) throws {
        let body = multipart("alternative", part("text/plain", "Lamps"), part("text/html", "<p>Lamps</p>"))
        let text = removed(separator + (try Sample("Subject: Offer\n" + body, change).text))
        #expect(text.split(separator: "\n").contains("Subject: Offer"))
        #expect(try Sample(text).leaves == ["\nLamps", "<p>Lamps</p>"])
    }

    @Test(
        "other messages keep their octets",
        arguments: ["", "no header", "Subject: a", "Subject: Re: [Außen] a\n\nText\n"])
    func keeps(text: String) { #expect(removed(text) == text) }
}
