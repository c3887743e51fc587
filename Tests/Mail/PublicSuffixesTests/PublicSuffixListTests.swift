import PublicSuffixes
import Testing

@Suite("The public suffix list")
struct PublicSuffixListTests {
    @Test("the registrable domain is the suffix and one label")
    func domains() {
        let names = ["a.b.example.co.uk", "a.b.github.io", "a.b.unlisted", "co.uk", "localhost", ""]
        let expected = ["example.co.uk", "b.github.io", "b.unlisted", "co.uk", "localhost", ""]
        #expect(names.map { PublicSuffixList.registrableDomain(of: $0) } == expected)
        #expect(PublicSuffixList.registrableDomain(of: "b.github.io", includesPrivate: false) == "github.io")
        #expect(PublicSuffixList.registrableDomain(of: "a.b.ngrok-free.app") == "b.ngrok-free.app")
        #expect(["com", "рф", "pdf"].filter(PublicSuffixList.contains) == ["com", "рф"])
    }
}
