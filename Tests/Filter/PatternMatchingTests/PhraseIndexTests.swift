import PatternMatching
import Testing

@Suite("The index of phrases")
struct PhraseIndexTests {
    private let phrases = ["win", "win a prize", "A Prize", "win", "100%", "grüß", "x[y"].map {
        Array($0.utf8)
    }

    private func found(in text: [UInt8], by index: PhraseIndex) -> [[Int]] {
        var matches: [PatternMatch] = []
        text.withUnsafeBytes { index.scan($0, into: &matches) }
        return matches.map { [$0.pattern, $0.end] }
    }

    @Test("overlapping and equal phrases are found in both cases, at any offset and at the end of the text")
    func offsets() {
        let index = PhraseIndex(phrases.enumerated().map { ($0, $1) })
        let expected = [[0, 3], [3, 3], [1, 11], [2, 11], [5, 27], [4, 32]]
        for offset in 0..<130 {
            let text = [UInt8](repeating: 0x20, count: offset) + "WIN a prize twin x{y grüß 100%".utf8
            let shifted: [[Int]] = expected.map { [$0[0], $0[1] + offset] }
            #expect(found(in: text, by: index) == shifted)
        }
    }

    @Test("a word starts after any octet except an ASCII letter or digit")
    func starts() {
        let index = PhraseIndex([(0, phrases[0])])
        let joining = (UInt8.min...UInt8.max).filter { found(in: [$0] + phrases[0], by: index).isEmpty }
        #expect(joining == Array("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8))
    }

    @Test("phrases with common starts are found in whichever order they were added", arguments: [1, 7, 59])
    func commonStarts(step: Int) {
        let words = (0..<60).map { Array(String(4 + $0 * step % 60, radix: 2).utf8) }
        let known = Array(words.prefix(40))
        let index = PhraseIndex(known.enumerated().map { ($0, $1) })
        for word in words {
            let expected = known.indices.filter { word.starts(with: known[$0]) }
            #expect(found(in: word, by: index).map { $0[0] }.sorted() == expected)
        }
    }
}
