/// A word of a stored text. The notes and the records in etcd are lines of words that spaces separate.
struct StoredWord {
    /// Small enough that sums do not overflow.
    private static let numberLargest: Int64 = 1 << 48

    private let octets: ArraySlice<UInt8>

    static func lines(_ text: [UInt8]) -> [[StoredWord]] {
        text.split(separator: 0x0A, omittingEmptySubsequences: false).map {
            $0.split(separator: 0x20).map(StoredWord.init)
        }
    }

    var text: String { String(decoding: octets, as: UTF8.self) }

    /// A time or a period, in decimal.
    var number: Int64? {
        var number: Int64 = 0
        for octet in octets {
            guard (0x30...0x39).contains(octet), number <= Self.numberLargest else { return nil }
            number = number * 10 + Int64(octet - 0x30)
        }
        return number <= Self.numberLargest ? number : nil
    }

    var count: Int? { number.map { min(Int($0), Rate.countMost) } }
}
