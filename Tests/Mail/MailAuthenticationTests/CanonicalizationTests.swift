import Testing

@testable import MailAuthentication

@Suite("Canonicalisation")
struct CanonicalizationTests {
    static let bodies: [(String, String, String)] = [
        ("", "\r\n", ""), ("\r\n\r\n", "\r\n", ""), (" \r\n", " \r\n", ""), ("a b ", "a b \r\n", "a b\r\n"),
        (" C \r\nD \t E\r\n\r\n\r\n", " C \r\nD \t E\r\n", " C\r\nD E\r\n"),
        ("\r\na\r\n\t\r\nb\r\n", "\r\na\r\n\t\r\nb\r\n", "\r\na\r\n\r\nb\r\n"),
        ("a \r\r\n\nb\r", "a \r\r\n\nb\r\r\n", "a \r\r\n\nb\r\r\n"),
    ]

    private func output(_ form: Canonicalization, _ pieces: [ArraySlice<UInt8>]) -> [[UInt8]] {
        var output: [[UInt8]] = []
        var canonicalizer = BodyCanonicalizer(form) { output.append(Array($0)) }
        for piece in pieces { canonicalizer.update(Array(piece)) }
        canonicalizer.finish()
        return output
    }

    @Test("a body has the same canonical form wherever it is cut", arguments: bodies)
    func body(text: String, simple: String, relaxed: String) {
        let octets = Array(text.utf8)
        for cut in 0...octets.count {
            let forms = [Canonicalization.simple, .relaxed].map {
                ArraySlice(output($0, [octets[..<cut], octets[cut...]]).joined()).text
            }
            #expect(forms == [simple, relaxed])
        }
    }

    @Test("many empty lines do not grow the buffer")
    func emptyLines() {
        let limit = BodyCanonicalizer.bufferOctets
        let sizes = output(.simple, [ArraySlice((times(limit, "\r\n") + "x").utf8)]).map(\.count)
        #expect(sizes == [limit, limit, 3])
    }

    @Test("a relaxed field is unfolded and has a lower-case name")
    func field() {
        let field = Canonicalization.relaxed.field(ArraySlice("B : Y\t\r\n\tZ  ".utf8))[...].text
        #expect(field == "b:Y Z")
    }

    @Test(
        "a long piece has the same form as its octets one by one",
        arguments: [Canonicalization.simple, .relaxed])
    func longPieces(form: Canonicalization) {
        let insertions = [
            " ", "  ", "\t", " \r\n", "\r\n\r\n", "\r", "\n", " \u{1}", " !", " \u{A0}\u{89}", "\r\n \r\n ",
        ]
        for insertion in insertions {
            for count in Array(0...17) + [BodyCanonicalizer.uncopiedOctetsFewest] {
                let octets = Array(times(3, times(count, "x") + insertion).utf8)
                let singly = output(form, octets.map { [$0] }).joined()
                #expect(output(form, [octets[...]]).joined().elementsEqual(singly), "\(octets)")
            }
        }
    }
}
