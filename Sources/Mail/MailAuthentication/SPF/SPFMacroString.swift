import DNSRecords
import MessageFormat

/// A text with macros such as `%{ir}` (RFC 7208 §7).
struct SPFMacroString {
    /// Octets before expansion. The standard has no limit; this one bounds the cost of expanding.
    static let octetsLongest = 1024

    private enum Part {
        case literal(ArraySlice<UInt8>)
        case escape(String)
        case macro(SPFMacro)
    }

    private var parts: [Part] = []

    init?(_ octets: ArraySlice<UInt8>) {
        guard octets.count <= Self.octetsLongest else { return nil }
        var rest = octets
        while !rest.isEmpty {
            guard let part = Self.part(&rest) else { return nil }
            parts.append(part)
        }
    }

    /// A `domain-spec` ends with a macro or a top-level label (RFC 7208 §7.1).
    init?(domain octets: ArraySlice<UInt8>) {
        self.init(octets)
        guard let last = parts.last else { return nil }
        guard case .literal(var end) = last else { return }
        if end.last == 0x2E { end.removeLast() }
        guard let dot = end.lastIndex(of: 0x2E) else { return nil }
        let label = end[(dot + 1)...]
        guard label.allSatisfy({ $0.isAlphanumeric(or: "-") }), label.contains(where: { !$0.isDigit }),
            label.first != 0x2D, label.last != 0x2D
        else { return nil }
    }

    var needsClientName: Bool { uses(.clientName) }
    var needsLocalPart: Bool { uses(.localPart) || uses(.sender) }

    private func uses(_ letter: SPFMacro.Letter) -> Bool {
        parts.contains { if case .macro(let macro) = $0 { macro.letter == letter } else { false } }
    }

    /// The expanded name. If it is too long, it loses labels on the left (RFC 7208 §7.3).
    func name(_ value: (SPFMacro.Letter) -> String) -> String {
        var name: ArraySlice<UInt8> = []
        for part in parts {
            switch part {
            case .literal(let octets): name += octets
            case .escape(let text): name += text.utf8
            case .macro(let macro): name += macro.transform(value(macro.letter))
            }
        }
        if name.last == 0x2E { name.removeLast() }
        while name.count > DNSName.nameOctets, let dot = name.firstIndex(of: 0x2E) {
            name = name[(dot + 1)...]
        }
        return name.lowerCaseText
    }

    private static func part(_ rest: inout ArraySlice<UInt8>) -> Part? {
        let literal = rest.prefix { $0 != 0x25 }
        rest = rest[literal.endIndex...]
        guard literal.isEmpty else { return .literal(literal) }
        rest.removeFirst()
        switch rest.popFirst().map({ Unicode.Scalar($0) }) {
        case "%": return .escape("%")
        case "_": return .escape(" ")
        case "-": return .escape("%20")
        case "{":
            guard let end = rest.firstIndex(of: 0x7D), let macro = SPFMacro(rest[..<end]) else { return nil }
            rest = rest[(end + 1)...]
            return .macro(macro)
        default: return nil
        }
    }
}

/// The text between `%{` and `}`.
struct SPFMacro {
    /// RFC 7208 §7.2. The letters c, r and t are valid only in explanations, which are not fetched.
    enum Letter: Unicode.Scalar {
        case sender = "s"
        case localPart = "l"
        case senderDomain = "o"
        case domain = "d"
        case address = "i"
        case clientName = "p"
        case addressFamily = "v"
        case hello = "h"
    }

    let letter: Letter
    private let isURLEscaped: Bool
    private let partsKept: Int
    private let isReversed: Bool
    private let delimiters: Set<UInt8>

    init?(_ octets: ArraySlice<UInt8>) {
        var rest = octets
        guard let first = rest.popFirst(), let letter = Letter(rawValue: Unicode.Scalar(first.loweredASCII))
        else { return nil }
        self.letter = letter
        isURLEscaped = first != first.loweredASCII
        let digits = rest.prefix { $0.isDigit }
        rest = rest[digits.endIndex...]
        partsKept = digits.decimal ?? .max
        isReversed = rest.first?.loweredASCII == UInt8(ascii: "r")
        if isReversed { rest.removeFirst() }
        delimiters = rest.isEmpty ? [0x2E] : Set(rest)
        guard partsKept > 0, delimiters.isSubset(of: ".-+,/_=".utf8) else { return nil }
    }

    func transform(_ value: String) -> [UInt8] {
        var parts = Array(value.utf8).split(omittingEmptySubsequences: false) { delimiters.contains($0) }
        if isReversed { parts.reverse() }
        let joined = Array(parts.suffix(partsKept).joined(separator: [0x2E]))
        guard isURLEscaped else { return joined }
        return joined.flatMap { octet -> [UInt8] in
            if octet.isAlphanumeric(or: "-._~") { return [octet] }
            return Array("%\(octet < 16 ? "0" : "")\(String(octet, radix: 16))".utf8)
        }
    }
}
