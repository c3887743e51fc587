import MailValues
import MessageFormat

/// An entry of an address field, read as leniently as mail programs read it.
package struct NamedAddress: Sendable, Equatable {
    /// The decoded display name, or else the comment; empty if there is none.
    package var name: String
    /// In lower case; empty if the entry has no address.
    package var localPart: String
    /// Nil if the entry has no domain.
    package var host: HostName?

    package var address: String { host.map { String(localPart, joinedBy: "@", $0.name) } ?? localPart }
}

extension NamedAddress {
    /// The entries of an address list (RFC 5322 §3.4). Group names are left out.
    static func list(_ text: ArraySlice<UInt8>, limit: Int) -> [NamedAddress] {
        var entries: [NamedAddress] = []
        var entry = Entry()
        var index = text.startIndex
        while index < text.endIndex, entries.count < limit {
            var end = index
            switch text[index] {
            case "\"":
                end = entry.takeQuoted(text, at: index)
            case "(":
                end = text.commentEnd(from: index)
                // An unclosed comment must not hide the address.
                if end == text.endIndex { end = (text[index...].lastIndex { $0 == "<" } ?? end) - 1 }
                entry.comment = text[index..<end].dropFirst()
            case "<":
                end = text.find(">", from: index)
                entry.phrase += entry.bracketed ?? []
                entry.bracketed = text[text.skipBack(from: end) { $0 != "<" }..<end]
            case "," where entry.hasAddress, ";" where entry.hasAddress:
                entries.append(entry.finished)
                entry = Entry()
            case ":" where !entry.hasAddress && text.last == 0x3B:
                entry = Entry()
            case "," where entry.phrase.isEmpty, ";": break
            case 0...0x20 where entry.phrase.isEmpty: break
            default:
                end = text.skip(from: index + 1) { $0.isHostText || $0 == " " } - 1
                if text[index] == "@" { entry.hasAtSign = true }
                entry.phrase += text[index...end]
            }
            index = end + 1
        }
        if entry.hasAddress || !entry.phrase.trimmed.isEmpty { entries.append(entry.finished) }
        return entries
    }

    private struct Entry {
        var phrase: [UInt8] = []
        var comment: ArraySlice<UInt8> = []
        var bracketed: ArraySlice<UInt8>?
        var hasAtSign = false

        var hasAddress: Bool { hasAtSign || bracketed != nil }

        /// Returns the index of the closing quote. A quote that has none is skipped.
        mutating func takeQuoted(_ text: ArraySlice<UInt8>, at start: Int) -> Int {
            guard text.find("\"", from: start + 1) < text.endIndex else { return start }
            var index = start + 1
            while index < text.endIndex, text[index] != "\"" {
                if text[index] == "\\", index + 1 < text.endIndex { index += 1 }
                phrase.append(text[index])
                index += 1
            }
            return index
        }

        var finished: NamedAddress {
            var (name, address) = (phrase.trimmed, bracketed?.trimmed ?? [])
            if bracketed == nil, hasAtSign, let at = name.lastIndex(of: 0x40) {
                let start = name.skipBack(from: name.skipBack(from: at) { $0.isSpace }) { !$0.isSpace }
                (name, address) = (name[..<start].trimmed, name[start...])
            }
            let at = address.lastIndex(of: 0x40) ?? address.endIndex
            let domain = address[at...].dropFirst().trimmed.prefix { !$0.isSpace && $0 != "(" }
            return NamedAddress(
                name: String(decoding: MessageField.decode(name.isEmpty ? comment : name), as: UTF8.self),
                localPart: String(lowering: address[..<at].trimmed),
                host: domain.isEmpty ? nil : HostName(octets: domain))
        }
    }
}

extension ArraySlice<UInt8> {
    /// The index of the parenthesis that closes the one at `start`, or the end.
    func commentEnd(from start: Int) -> Int {
        var depth = 0
        return skip(from: start) {
            if $0 == "(" { depth += 1 } else if $0 == ")" { depth -= 1 }
            return depth > 0
        }
    }
}
