import MailValues

/// A set of answers of a DNS list: `127.0.0.2`, `127.0.0.4-7`, `127.0.*.1`, or `bit 8` of the last octet.
package struct AnswerCode: Sendable, Equatable, LosslessStringConvertible {
    package let description: String
    private var ranges: [ClosedRange<UInt8>] = [127...127, 0...0, 0...0, 0...255]
    private var bit: UInt8 = 0

    package init?(_ text: String) {
        description = text
        if text.hasPrefix("bit ") {
            guard let value = UInt8(text.dropFirst(4)), value.nonzeroBitCount == 1 else { return nil }
            bit = value
        } else {
            let parts = text.split(separator: ".", omittingEmptySubsequences: false)
            ranges = parts.compactMap(Self.range)
            // RFC 5782 §2.3
            guard parts.count == 4, ranges.count == 4, ranges[0] == 127...127 else { return nil }
        }
    }

    func contains(_ answer: IPAddress) -> Bool {
        let octets = answer.octets
        return answer.isV4 && zip(ranges, octets).allSatisfy { $0.contains($1) } && octets[3] & bit == bit
    }

    private static func range(_ text: Substring) -> ClosedRange<UInt8>? {
        if text == "*" { return 0...255 }
        let ends = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard let low = UInt8(ends[0]), let high = UInt8(ends[ends.count - 1]), low <= high else {
            return nil
        }
        return low...high
    }
}
