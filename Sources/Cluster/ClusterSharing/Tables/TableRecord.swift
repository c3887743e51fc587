import Cryptography
package import MailValues

/// One value of a `ReplicatedTable`.
package struct TableRecord: Sendable, Equatable {
    /// Decides between two values of one key: the later one wins, and then the one with the higher checksum.
    struct Version: Comparable {
        var milliseconds: UInt64
        var checksum: UInt64

        static func < (left: Self, right: Self) -> Bool {
            (left.milliseconds, left.checksum) < (right.milliseconds, right.checksum)
        }
    }

    /// Far from the end of the range, so that no later write can overflow.
    private static let millisecondsLatest: UInt64 = 1 << 60
    private static let headOctets = 16

    package let key: UInt64
    package let value: [UInt8]
    let version: Version

    package var writtenAt: Timestamp { Timestamp(milliseconds: Int64(version.milliseconds)) }

    init(key: UInt64, value: [UInt8], milliseconds: UInt64) {
        self.key = key
        self.value = value
        version = Version(
            milliseconds: min(milliseconds, Self.millisecondsLatest),
            checksum: value.reduce(0) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 &+ 1 })
    }

    /// The form on the wire and on disk: key, time, value.
    var octets: [UInt8] {
        var octets: [UInt8] = []
        octets.reserveCapacity(Self.headOctets + value.count)
        octets.append(word: key)
        octets.append(word: version.milliseconds)
        octets += value
        return octets
    }

    package init?(octets: [UInt8]) {
        guard octets.count >= Self.headOctets else { return nil }
        self.init(
            key: octets.word(0), value: Array(octets[Self.headOctets...]), milliseconds: octets.word(1))
    }

    /// The key of the note that stores a record.
    static func noteKey(_ key: UInt64, under prefix: [UInt8]) -> [UInt8] {
        var octets: [UInt8] = []
        octets.reserveCapacity(prefix.count + 8)
        octets += prefix
        octets.append(word: key)
        return octets
    }

    /// The key for a text, from its SHA-256. Keys are spread evenly, and do not show the text.
    package static func key(for text: String) -> UInt64 {
        SHA256.digest(of: Array(text.utf8)).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}

/// Numbers of 64 bits, most significant octet first.
extension [UInt8] {
    package init(words: [UInt64]) { self = words.map { $0.bigEndian }.withUnsafeBytes { Array($0) } }

    package var words: [UInt64] { (0..<count / 8).map(word) }

    fileprivate func word(_ index: Int) -> UInt64 {
        withUnsafeBytes { UInt64(bigEndian: $0.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self)) }
    }

    fileprivate mutating func append(word: UInt64) {
        Swift.withUnsafeBytes(of: word.bigEndian) { append(contentsOf: $0) }
    }
}
