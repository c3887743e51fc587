import MailValues
import QueueEngine
import Testing

@Suite("Similar texts in the index of fingerprints")
struct SimilarTextIndexTests {
    private func text(_ first: UInt32) -> Fingerprint {
        TextSketch(wordHashes: Array(first..<first + 100))!.fingerprint
    }
    private func id(_ number: UInt64) -> QueueID { QueueID(high: 1, low: number) }

    @Test("finds the messages with a similar text, in order, until they leave")
    func finds() {
        var index = FingerprintIndex()
        let body = Fingerprint(.body, digest: text(0).digest)!
        for number: UInt32 in [6, 2, 4, 1000] { index.insert([text(number)], of: id(UInt64(number))) }
        index.insert([body], of: id(4))
        #expect(index.bearers(of: text(0)) == [id(2), id(4), id(6)])
        #expect(index.bearers(of: text(2000)) == [])
        index.remove([body], of: id(4))
        index.remove([text(2)], of: id(2))
        #expect(index.bearers(of: text(0)) == [id(4), id(6)])
    }
}
