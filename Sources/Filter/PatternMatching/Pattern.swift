/// Something to search for, without regard to case.
package enum Pattern: Sendable, Equatable {
    /// Every occurrence is reported. Only ASCII letters match in both cases.
    case literal([UInt8])
    /// A regular expression in PCRE syntax. `^` and `$` match at each line. Only the first match is reported.
    case expression(String)

    /// The most octets in a pattern, with counted repeats written out. Compile time and scan time grow with it.
    package static let sizeLargest = 1_000

    /// Why the pattern is refused before Hyperscan gets it.
    var problem: String? {
        switch self {
        case .literal(let octets):
            return octets.count > Self.sizeLargest ? "it has more than \(Self.sizeLargest) octets" : nil
        case .expression(let text):
            if text.utf8.contains(0) { return "it contains a NUL character; write \\x00" }
            guard max(text.utf8.count, Self.unrolledSize(text)) > Self.sizeLargest else { return nil }
            return "it is too costly: with its repeats written out it has more than \(Self.sizeLargest) "
                + "characters; use smaller counts or several patterns"
        }
    }

    /// An estimate that stops once it exceeds the limit. Hyperscan checks the syntax.
    private static func unrolledSize(_ text: String) -> Int {
        var rest = Array(text.utf8)[...]
        var groupStarts: [Int] = []
        var (size, lastItem) = (0, 0)
        while size <= sizeLargest, let octet = rest.popFirst() {
            switch Unicode.Scalar(octet) {
            case "(": groupStarts.append(size)
            case ")": lastItem = size - (groupStarts.popLast() ?? 0)
            case "{":
                let bounds = rest.prefix { $0 == 0x2C || (0x30...0x39).contains($0) }
                let count = bounds.split(separator: 0x2C).last?.reduce(0) {
                    min($0 * 10 + Int($1 - 0x30), sizeLargest + 1)
                }
                size += lastItem * max((count ?? 1) - 1, 0)
                rest = rest.dropFirst(bounds.count + (count == nil ? 0 : 1))
            case "[":
                while let inner = rest.popFirst(), inner != 0x5D {
                    rest = rest.dropFirst(inner == 0x5C ? 1 : 0)
                }
                (size, lastItem) = (size + 1, 1)
            case "\\":
                if rest.starts(with: "x{".utf8) { rest = rest.drop { $0 != 0x7D } }
                rest = rest.dropFirst()
                (size, lastItem) = (size + 1, 1)
            default: (size, lastItem) = (size + 1, 1)
            }
        }
        return size
    }
}

/// Why a set of patterns cannot be compiled.
package struct PatternError: Error, Equatable, CustomStringConvertible {
    /// Nil if no single pattern is the cause.
    package let index: Int?
    package let description: String
}
