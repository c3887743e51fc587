/// One address of a list field, found leniently: for what people and programs write by hand, never for permissions.
package struct ListedAddress: Sendable, Equatable {
    /// As it is written, quotes included. Several words that stand without a comma between them are one.
    package let localPart: String
    /// nil: it has none, such as `root`.
    package let domain: String?
    /// Behind the local part, where a missing domain belongs; an index of the value.
    package let localPartEnd: Int
    /// From the local part to the end of the domain.
    let octets: Range<Int>
    /// Several words, which can be no address.
    package let isPhrase: Bool
}

/// The addresses of a To, From or similar field (RFC 5322 §3.4), those without a domain among them.
///
/// nil: the value cannot be read to its end, because a quote, a comment or a bracket does not close.
package func listedAddresses(inFieldValue value: ArraySlice<UInt8>) -> [ListedAddress]? {
    var scanner = AddressScanner(value)
    return scanner.scan() ? scanner.found : nil
}

private struct AddressScanner {
    let value: ArraySlice<UInt8>
    var lexer: FieldLexer
    var found: [ListedAddress] = []
    /// The words of the element that is being read, but for what an address has taken already.
    private var words: [Range<Int>] = []
    /// The address of this element; one in brackets replaces one before them.
    private var address: ListedAddress?
    private var hasBrackets = false

    init(_ value: ArraySlice<UInt8>) {
        self.value = value
        lexer = FieldLexer(value)
    }

    mutating func scan() -> Bool {
        while true {  // ends: each turn takes an octet or returns
            guard lexer.skipCFWS() else { return false }
            switch lexer.next {
            case nil:
                endElement()
                return true
            case 0x2C, 0x3B:  // `;` ends a group; Outlook writes it between addresses
                endElement()
                lexer.skipOne()
            case 0x3A:  // what stood before is the name of a group
                words = []
                lexer.skipOne()
            case 0x3C: guard readBrackets() else { return false }
            case 0x40:
                guard let local = words.popLast(), let domain = readDomain() else { return false }
                if !hasBrackets { address = address(local, domain) }
            default:
                guard let word = readWord() else { return false }
                words.append(word)
            }
        }
    }

    private mutating func endElement() {
        if let address {
            found.append(address)
        } else if !hasBrackets, let first = words.first, let last = words.last, !isEncoded(first) {
            let text = String(decoding: value[first.lowerBound..<last.upperBound], as: UTF8.self)
            found.append(
                ListedAddress(
                    localPart: text, domain: nil, localPartEnd: last.upperBound,
                    octets: first.lowerBound..<last.upperBound, isPhrase: words.count > 1))
        }
        words = []
        address = nil
        hasBrackets = false
    }

    /// `=?utf-8?q?Anna?=` is a name, whatever stands beside it (RFC 2047 §2).
    private func isEncoded(_ word: Range<Int>) -> Bool { value[word].starts(with: [0x3D, 0x3F]) }

    private func address(_ local: Range<Int>, _ domain: String?) -> ListedAddress {
        ListedAddress(
            localPart: String(decoding: value[local], as: UTF8.self), domain: domain,
            localPartEnd: local.upperBound, octets: local.lowerBound..<lexer.position, isPhrase: false)
    }

    /// `<anna@example.org>`, `<root>`, `<>`, and the obsolete `<@a,@b:anna@example.org>` (RFC 5322 §4.4).
    private mutating func readBrackets() -> Bool {
        hasBrackets = true
        guard lexer.take(0x3C), lexer.skipCFWS() else { return false }
        if lexer.next == 0x40 {
            _ = lexer.run { $0 != 0x3A && $0 != 0x3E }
            guard lexer.take(0x3A), lexer.skipCFWS() else { return false }
        }
        if lexer.take(0x3E) { return true }
        guard let local = readWord(), lexer.skipCFWS() else { return false }
        var domain: String?
        if lexer.next == 0x40 {
            domain = readDomain()
            guard domain != nil else { return false }
        }
        address = address(local, domain)
        return lexer.skipCFWS() && lexer.take(0x3E)
    }

    /// Atoms, dots and quoted strings without a space between them.
    private mutating func readWord() -> Range<Int>? {
        let start = lexer.position
        while true {  // ends: each turn takes an octet or returns
            if lexer.next == 0x22 {
                guard lexer.quotedString() != nil else { return nil }
            } else if lexer.run(while: { $0.isAtomText || $0 == 0x2E }).isEmpty {
                return lexer.position > start ? start..<lexer.position : nil
            }
        }
    }

    private mutating func readDomain() -> String? {
        guard lexer.take(0x40), lexer.skipCFWS() else { return nil }
        let start = lexer.position
        if lexer.take(0x5B) {
            _ = lexer.run { $0 != 0x5D && $0 > 0x20 }
            guard lexer.take(0x5D) else { return nil }
        } else {
            _ = lexer.run { $0.isAtomText || $0 == 0x2E }
        }
        guard lexer.position > start else { return nil }
        return String(decoding: value[start..<lexer.position], as: UTF8.self)
    }
}

extension FieldLexer {
    fileprivate mutating func skipOne() { if let next { _ = take(next) } }
}
