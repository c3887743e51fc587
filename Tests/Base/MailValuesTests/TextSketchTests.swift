import MailValues
import Testing

@Suite("Sketches of texts")
struct TextSketchTests {
    /// A text of 100 words, of which `changed` in different places are others.
    private func sketch(_ text: UInt32, changed: Int = 0) -> TextSketch {
        var words = (0..<100).map { text * 1000 + $0 }
        for index in 0..<changed { words[3 + index * 96 / changed] += 500 }
        return TextSketch(wordHashes: words)!
    }

    @Test("a text needs 20 words")
    func short() {
        #expect(TextSketch(wordHashes: Array(1...19)) == nil)
        #expect(TextSketch(wordHashes: Array(1...20)) != nil)
        #expect(TextSketch(wordHashes: Array(repeating: 7, count: 20)) != nil)
    }

    @Test(
        "the more words differ, the fewer texts are similar",
        arguments: [(5, 200...200), (10, 190...200), (15, 100...130), (30, 0...0)])
    func similarity(changed: Int, similar: ClosedRange<Int>) {
        let count = (1...200).count { sketch($0).isSimilar(to: sketch($0, changed: changed)) }
        #expect(similar.contains(count), "\(count)")
    }

    @Test("unrelated texts are not similar")
    func unrelated() {
        let all = (1...100).map { sketch($0) }
        #expect(all.allSatisfy { one in all.count(where: one.isSimilar) == 1 })
    }

    @Test("36 equal bins of 64 are similar", arguments: [(14, true), (15, false)])
    func threshold(differingOctets: Int, isSimilar: Bool) {
        let digest: [UInt8] = (0..<32).map { $0 < differingOctets ? 0x81 : 0 }
        let zero = Fingerprint(.similar, digest: Array(repeating: 0, count: 32))!
        #expect(zero.matches(Fingerprint(.similar, digest: digest)!) == isSimilar)
        #expect(!zero.matches(Fingerprint(.body, digest: zero.digest)!))
    }

    @Test("the stored form never changes")
    func stored() {
        #expect(
            "\(sketch(1).fingerprint)"
                == "similar:91b7c541774f07340dbb21b50d01e1baf4cc80b7b052f998dfcbb22a19e7529c")
        #expect(TextSketch(sketch(1).fingerprint) == sketch(1))
    }
}
