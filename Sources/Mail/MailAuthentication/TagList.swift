import DNSRecords
import MailValues

/// `name=value` pairs separated by semicolons, as in DKIM, ARC and DMARC (RFC 6376 §3.2).
struct TagList: Sendable {
    /// Tags that are read. The standards define fewer than 20 for any list.
    static let tagsMost = 64

    /// False if a tag is malformed or repeated, or if there are too many. The other tags are still available.
    private(set) var isValid = true
    /// Nil if the list does not start with a valid tag.
    private(set) var firstName: String?
    /// The values with the white space around them. Their indices are those of the input.
    private(set) var rawValues: [String: ArraySlice<UInt8>] = [:]

    init(_ octets: ArraySlice<UInt8>) {
        // `split` takes several times as long for the octets of a signature.
        var (parts, rest) = ([ArraySlice<UInt8>](), octets)
        while parts.count < Self.tagsMost, let end = rest.firstIndex(of: 0x3B) {
            parts.append(rest[..<end])
            rest = rest[(end + 1)...]
        }
        parts.append(rest)
        rawValues.reserveCapacity(parts.count)
        if parts.last?.trimmed.isEmpty == true { parts.removeLast() }
        isValid = parts.count <= Self.tagsMost
        for (index, part) in parts.prefix(Self.tagsMost).enumerated() {
            guard let equals = part.firstIndex(of: 0x3D), let name = Self.name(part[..<equals].trimmed),
                rawValues[name] == nil
            else {
                isValid = false
                continue
            }
            if index == 0 { firstName = name }
            rawValues[name] = part[(equals + 1)...]
        }
    }

    subscript(name: String) -> String? { rawValues[name]?.trimmed.text }

    /// The items of a colon-separated value, in lower case.
    func list(_ name: String) -> [String]? {
        rawValues[name]?.split(separator: 0x3A).map { $0.trimmed.lowerCaseText }
    }

    /// Nil if the tag is missing or invalid. White space is ignored and padding is optional (RFC 6376 §2.10).
    func base64(_ name: String) -> [UInt8]? {
        guard let value = rawValues[name] else { return nil }
        var letters = [UInt8](atMost: value.count) { letters in
            var count = 0
            for octet in value where !octet.isFoldingSpace {
                letters[count] = octet
                count += 1
            }
            return count
        }
        while letters.count % 4 != 0 { letters.append(0x3D) }
        return Base64.decode(letters)
    }

    private static func name(_ octets: ArraySlice<UInt8>) -> String? {
        guard octets.first?.isLetter == true else { return nil }
        return octets.allSatisfy { $0.isLetter || $0.isDigit || $0 == 0x5F } ? octets.text : nil
    }
}

extension DNSName {
    /// Octets of a name in a tag: up to four for each octet of its A-labels.
    static let tagOctetsLongest = 4 * nameOctets

    /// Like `normalized`, but checks the length first, because converting U-labels is slow.
    static func fromTag(_ text: String) -> String? {
        text.utf8.count <= tagOctetsLongest ? normalized(text) : nil
    }
}
