/// A node: its Ed25519 public key, so that what it says can be checked with its name alone.
package struct NodeID: Hashable, Comparable, Sendable {
    /// The 32 octets, most significant first. Four words hash and compare faster than an array.
    @usableFromInline let words: (UInt64, UInt64, UInt64, UInt64)

    @inlinable
    package static var sizeOctets: Int { 32 }

    /// Nil unless there are 32 octets.
    @inlinable
    package init?(octets: some Collection<UInt8>) {
        guard octets.count == Self.sizeOctets else { return nil }
        var words: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
        withUnsafeMutableBytes(of: &words) { $0.copyBytes(from: octets) }
        self.words = (words.0.bigEndian, words.1.bigEndian, words.2.bigEndian, words.3.bigEndian)
    }

    package var octets: [UInt8] {
        [UInt8](unsafeUninitializedCapacity: Self.sizeOctets) { buffer, count in
            for index in 0..<8 {
                let shift = UInt64(56 - 8 * index)
                buffer[index] = UInt8(truncatingIfNeeded: words.0 >> shift)
                buffer[8 + index] = UInt8(truncatingIfNeeded: words.1 >> shift)
                buffer[16 + index] = UInt8(truncatingIfNeeded: words.2 >> shift)
                buffer[24 + index] = UInt8(truncatingIfNeeded: words.3 >> shift)
            }
            count = Self.sizeOctets
        }
    }

    @inlinable
    package static func == (left: NodeID, right: NodeID) -> Bool { left.words == right.words }

    @inlinable
    package static func < (left: NodeID, right: NodeID) -> Bool { left.words < right.words }

    @inlinable
    package func hash(into hasher: inout Hasher) {
        hasher.combine(words.0)
        hasher.combine(words.1)
        hasher.combine(words.2)
        hasher.combine(words.3)
    }
}

extension NodeID: CustomStringConvertible {
    /// The whole key in 64 lower-case hexadecimal digits.
    package var hex: String { octets.hexDigits }

    /// Sixteen digits: enough to tell nodes apart.
    package var description: String { words.0.bigEndianOctets.hexDigits }

    /// Nil unless there are 64 hexadecimal digits, of either case.
    package init?(hex: some StringProtocol) {
        self.init(octets: [UInt8](hexDigits: hex) ?? [])
    }
}

extension NodeID {
    /// The first eight octets as a number: for digests and shards, where keys are as good as chance.
    @inlinable
    package var word: UInt64 { words.0 }
}
