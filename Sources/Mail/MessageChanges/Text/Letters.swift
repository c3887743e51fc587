/// The letters and digits of a text: what stays the same when a mail program quotes, wraps or restyles it.
///
/// Accented Latin letters, typographic signs and octets that are not UTF-8 each become `?`. So `ä` matches in every
/// charset and as `&auml;`, and text that cannot be read is never mistaken for no text.
struct Letters: Sendable, Equatable {
    private static let referenceOctetsLongest = 10
    private static let punctuation: Set = ["nbsp", "amp", "lt", "gt", "quot", "apos"]

    private(set) var octets: [UInt8] = []

    init() {}

    init(text: [UInt8]) { add(text: text[...]) }

    init(html: [UInt8]) { for (kind, range) in HTMLTokens(html) { add(kind, html[range]) } }

    /// False if there are only images and signs, which would match any others.
    var isRecognisable: Bool { octets.contains { $0.isLetterOrDigit || $0 >= 0x80 } }

    func contains(_ other: Letters) -> Bool { octets.position(of: other.octets) != nil }

    mutating func add(text: ArraySlice<UInt8>) {
        var rest = text
        while let first = rest.first {
            // Outlook writes the target of a link after its text.
            if first == 0x3C, ["<http", "<mailto:", "<tel:"].contains(where: { rest.starts(with: $0.utf8) }) {
                rest = rest.drop { $0 != 0x3E && !$0.isSpace }
            } else {
                addCharacter(&rest)
            }
        }
    }

    mutating func add(_ kind: HTMLTokens.Kind, _ token: ArraySlice<UInt8>) {
        if kind == .open("img") { octets.append(0x2A) }
        guard kind == .text else { return }
        var rest = token
        while let first = rest.first {
            if first != 0x26 || !addReference(&rest) { addCharacter(&rest) }
        }
    }

    private mutating func addReference(_ rest: inout ArraySlice<UInt8>) -> Bool {
        let word = rest.dropFirst().prefix(Self.referenceOctetsLongest).prefix {
            $0.isLetterOrDigit || $0 == 0x23
        }
        guard rest[word.endIndex...].first == 0x3B else { return false }
        rest = rest[(word.endIndex + 1)...]
        let name = String(decoding: word, as: UTF8.self).lowercased()
        let number = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : UInt32(name.dropFirst())
        if let scalar = number.flatMap(Unicode.Scalar.init) {
            add(scalar)
        } else if !Self.punctuation.contains(name) {
            octets.append(0x3F)
        }
        return true
    }

    private mutating func addCharacter(_ rest: inout ArraySlice<UInt8>) {
        if rest[rest.startIndex] >= 0x80 {
            var (parser, input) = (UTF8.ForwardParser(), rest.makeIterator())
            if case .valid(let sequence) = parser.parseScalar(from: &input) {
                rest = rest.dropFirst(sequence.count)
                return add(UTF8.decode(sequence))
            }
        }
        add(Unicode.Scalar(rest.removeFirst()))
    }

    private mutating func add(_ scalar: Unicode.Scalar) {
        guard !scalar.isASCII else {
            if UInt8(scalar.value).isLetterOrDigit { octets.append(UInt8(scalar.value)) }
            return
        }
        switch scalar.value {
        case 0xA0, 0xFEFF: break
        case ..<0x250, 0x2000..<0x2200: octets.append(0x3F)
        default: octets += scalar.utf8
        }
    }
}
