import MessageFormat

/// The addresses in a field or an argument. A member of the list that cannot be read does not affect the others.
struct RecipientList {
    private(set) var addresses: [ListedAddress] = []
    private(set) var unreadable: [String] = []

    init(_ value: ArraySlice<UInt8>) {
        if let all = Self.read(value) {
            addresses = all
            return
        }
        for member in Self.members(of: value) {
            if let found = Self.read(member) ?? Self.readBrackets(member) {
                addresses += found
            } else {
                unreadable.append(String(decoding: unfolded(member), as: UTF8.self))
            }
        }
    }

    private static func read(_ value: ArraySlice<UInt8>) -> [ListedAddress]? {
        listedAddresses(inFieldValue: MissingCommas.added(to: value))
    }

    /// The only address of a member whose name breaks the grammar: `Anna [Sales] <anna@example.org>`.
    private static func readBrackets(_ member: ArraySlice<UInt8>) -> [ListedAddress]? {
        guard let start = member.firstIndex(of: UInt8(ascii: "<")),
            let end = member[start...].firstIndex(of: UInt8(ascii: ">")),
            !member[..<start].contains(UInt8(ascii: "@")),
            !member[end...].contains(where: "@<".utf8.contains)
        else { return nil }
        return read(member[start...end])
    }

    /// Splits at commas and semicolons outside of quotes and comments.
    private static func members(of value: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
        var members: [ArraySlice<UInt8>] = []
        var (start, position) = (value.startIndex, value.startIndex)
        // One that does not close is plain text from there on, so the value is searched to its end only once.
        var openers = Set("\"(".utf8)
        while position < value.endIndex {  // ends: each turn takes an octet
            let octet = value[position]
            if openers.contains(octet) {
                if let end = closing(value[position...]) { position = end } else { openers.remove(octet) }
            } else if ",;".utf8.contains(octet) {
                members.append(value[start..<position])
                start = position + 1
            }
            position += 1
        }
        return members + [value[start...]]
    }

    /// The last octet of the quoted string or the comment that `text` begins with.
    private static func closing(_ text: ArraySlice<UInt8>) -> Int? {
        let isComment = text.first == UInt8(ascii: "(")
        var depth = 1
        var position = text.startIndex + 1
        while position < text.endIndex {  // ends: each turn takes an octet
            let octet = text[position]
            if isComment && octet == UInt8(ascii: "(") { depth += 1 }
            if octet == (isComment ? UInt8(ascii: ")") : UInt8(ascii: "\"")) { depth -= 1 }
            if depth == 0 { return position }
            position += octet == UInt8(ascii: "\\") ? 2 : 1
        }
        return nil
    }
}
