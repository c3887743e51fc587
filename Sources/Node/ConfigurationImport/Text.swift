import MailValues

// The other servers read octets. A `Character` would join a separator with a combining mark behind it.
extension UInt8 {
    var isBlank: Bool { self == 0x20 || (0x09...0x0D).contains(self) }
    var isDigit: Bool { (0x30...0x39).contains(self) }
    var isAlphanumeric: Bool { isDigit || (0x61...0x7A).contains(self | 0x20) }

    func isOne(of letters: String) -> Bool { letters.utf8.contains(self) }
}

extension ArraySlice<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }

    var trimmed: Self {
        var rest = drop(while: \.isBlank)
        while rest.last?.isBlank == true { rest.removeLast() }
        return rest
    }

    /// Removes `start` if the octets begin with it.
    mutating func skip(_ start: String) -> Bool {
        guard starts(with: start.utf8) else { return false }
        removeFirst(start.utf8.count)
        return true
    }

    mutating func take(while belongs: (UInt8) -> Bool) -> Self {
        let taken = prefix(while: belongs)
        removeFirst(taken.count)
        return taken
    }

    /// Removes a group such as `{…}`, and returns its content. Nil if none begins here, or it does not end.
    mutating func takeGroup(_ open: UInt8 = 0x7B, _ close: UInt8 = 0x7D) -> Self? {
        guard first == open else { return nil }
        var depth = 0
        for index in indices {
            if self[index] == open { depth += 1 } else if self[index] == close { depth -= 1 }
            guard depth == 0 else { continue }
            defer { self = self[(index + 1)...] }
            return self[(startIndex + 1)..<index]
        }
        return nil
    }
}

extension String {
    var octets: ArraySlice<UInt8> { ArraySlice(utf8) }
    var trimmed: String { octets.trimmed.text }

    /// For a report: quoted, short and printable.
    var shown: String { "`\(printable(limit: 100))\(utf8.count > 100 ? "..." : "")`" }

    /// Whether the configuration accepts this as a text.
    var isPlainText: Bool {
        utf8.count <= 1000 && unicodeScalars.allSatisfy { $0.properties.generalCategory != .control }
    }

    /// A number of digits alone, small enough for any product with a unit.
    var number: Int? { utf8.allSatisfy(\.isDigit) && utf8.count <= 12 ? Int(self) : nil }

    /// The text before and after the first `separator`.
    func cut(at separator: Unicode.Scalar) -> (head: String, tail: String)? {
        let octets = octets
        guard let index = octets.firstIndex(of: UInt8(ascii: separator)) else { return nil }
        return (octets[..<index].text, octets[(index + 1)...].text)
    }

    /// The name in lower case and with A-labels, if it is a valid domain name.
    var domainName: String? {
        guard let name = Domain(hasSuffix(".") ? String(dropLast()) : self).aLabel?.name,
            (1...253).contains(name.utf8.count)
        else { return nil }
        let isValid = name.utf8.split(separator: 0x2E, omittingEmptySubsequences: false).allSatisfy { label in
            (1...63).contains(label.count) && label.first != 0x2D && label.last != 0x2D
                && label.allSatisfy { $0.isAlphanumeric || $0.isOne(of: "-_") }
        }
        return isValid ? name : nil
    }

    /// The same for a name that may begin with a dot.
    var domainPattern: String? {
        hasPrefix(".") ? String(dropFirst()).domainName.map { "." + $0 } : domainName
    }

    /// Whether this is the part of an address before the `@`, in ASCII and without quotes.
    var isLocalPart: Bool {
        (1...64).contains(utf8.count)
            && utf8.split(separator: 0x2E, omittingEmptySubsequences: false).allSatisfy { atom in
                !atom.isEmpty && atom.allSatisfy { $0.isAlphanumeric || $0.isOne(of: "!#$%&'*+-/=?^_`{|}~") }
            }
    }

    var mailbox: String? {
        guard let (local, rest) = cut(at: "@"), local.isLocalPart, let domain = rest.domainName else {
            return nil
        }
        return "\(local)@\(domain)"
    }

    /// A name of lower-case letters, digits and `-` that is not in `used` yet.
    func freeName(in used: inout Set<String>) -> String {
        let parts = lowercased().utf8.split { !$0.isAlphanumeric }.map { ArraySlice($0).text }
        let base = parts.isEmpty ? "unnamed" : String(parts.joined(separator: "-").prefix(50))
        var (name, number) = (base, 1)
        while !used.insert(name).inserted {
            number += 1
            name = "\(base)-\(number)"
        }
        return name
    }

    /// A duration as the configuration writes it, in the largest unit that divides it.
    init(seconds: Int) {
        let units = [("d", 86_400), ("h", 3600), ("m", 60)]
        let (name, length) = units.first { seconds > 0 && seconds % $0.1 == 0 } ?? ("s", 1)
        self = "\(seconds / length)\(name)"
    }
}

extension Array where Element: Hashable {
    var withoutRepeats: Self {
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}

extension [String] {
    /// For a report: the first ones, and the number of the others.
    var shown: String {
        let most = 15
        return prefix(most).map(\.shown).joined(separator: ", ")
            + (count > most ? " and \(count - most) more" : "")
    }
}
