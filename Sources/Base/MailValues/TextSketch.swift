/// A summary of a text in 32 octets. The more two texts share, the more of their sketches is equal.
///
/// It is a MinHash with one permutation (Li, Owen and Zhang 2012): each pair of words falls into one of 64 bins, and
/// a bin keeps 4 bits of its smallest hash. Sketches are stored and sent, so the computation must never change.
package struct TextSketch: Hashable, Sendable {
    /// A shorter text says too little.
    package static let wordsLeast = 20
    /// Equal bins of two similar texts. It corresponds to 53 % of all their word pairs.
    static let equalBinsLeast = 36
    private static let binCount = 64

    private let words: SIMD2<UInt64>
    private let moreWords: SIMD2<UInt64>

    /// - Parameter hashes: one for each word, in order.
    package init?(wordHashes hashes: [UInt32]) {
        guard hashes.count >= Self.wordsLeast else { return nil }
        var smallest = [UInt64](repeating: .max, count: Self.binCount)
        for index in 1..<hashes.count {
            let hash = SplitMix.mixed(UInt64(hashes[index - 1]) << 32 | UInt64(hashes[index]))
            smallest[Int(hash >> 58)] = min(smallest[Int(hash >> 58)], hash & (.max >> 6))
        }
        var packed = SIMD4<UInt64>.zero
        for bin in 0..<Self.binCount {
            // An empty bin borrows from the next one that is filled.
            var distance = 0
            while smallest[(bin + distance) % Self.binCount] == .max { distance += 1 }
            let bits = SplitMix.mixed(smallest[(bin + distance) % Self.binCount] &+ UInt64(distance)) >> 60
            packed[bin / 16] |= bits << UInt64(bin % 16 * 4)
        }
        (words, moreWords) = (packed.lowHalf, packed.highHalf)
    }

    /// Nil for another kind of fingerprint.
    package init?(_ fingerprint: Fingerprint) {
        guard fingerprint.kind == .similar, fingerprint.digest.count == Fingerprint.digestOctets else {
            return nil
        }
        (words, moreWords) = fingerprint.digest.withUnsafeBytes { raw in
            func word(_ index: Int) -> UInt64 {
                UInt64(littleEndian: raw.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self))
            }
            return (SIMD2(word(0), word(1)), SIMD2(word(2), word(3)))
        }
    }

    package var fingerprint: Fingerprint {
        let all = SIMD4(
            words.x.littleEndian, words.y.littleEndian, moreWords.x.littleEndian, moreWords.y.littleEndian)
        let digest = withUnsafeBytes(of: all) { Array($0) }
        guard let fingerprint = Fingerprint(.similar, digest: digest) else {
            preconditionFailure("a sketch has 32 octets")
        }
        return fingerprint
    }

    package func isSimilar(to other: TextSketch) -> Bool {
        func differing(_ bits: UInt64) -> Int {
            ((bits | bits >> 1 | bits >> 2 | bits >> 3) & 0x1111_1111_1111_1111).nonzeroBitCount
        }
        let (first, second) = (words ^ other.words, moreWords ^ other.moreWords)
        return differing(first.x) + differing(first.y) + differing(second.x) + differing(second.y)
            <= Self.binCount - Self.equalBinsLeast
    }

    package static let bandCount = 8

    /// Four bins. Similar sketches are likely to have an equal band, so a table can find them by it.
    package func band(_ number: Int) -> UInt16 {
        UInt16(
            truncatingIfNeeded: (number < 4 ? words : moreWords)[number / 2 % 2] >> UInt64(number % 2 * 32))
    }
}

extension Fingerprint {
    /// Whether a message with the other fingerprint belongs to the campaign with this one.
    package func matches(_ other: Fingerprint) -> Bool {
        guard let own = TextSketch(self), let theirs = TextSketch(other) else { return self == other }
        return own.isSimilar(to: theirs)
    }
}
