import MailValues

/// The From of a message that has none.
enum AuthorField {
    /// Octets of a name that are shown.
    private static let nameOctets = 200

    static func line(name: String, address: Mailbox) -> [UInt8] {
        let name = String(
            decoding: name.utf8.prefix(nameOctets).filter { $0 >= 0x20 && $0 != 0x7F }, as: UTF8.self)
        let phrase = phrase(name.split(separator: " ").joined(separator: " "))
        return Array((phrase.isEmpty ? "From: \(address)\r\n" : "From: \(phrase) <\(address)>\r\n").utf8)
    }

    /// As it is, quoted, or encoded: whatever the name needs (RFC 5322 §3.2.5, RFC 2047 §5).
    private static func phrase(_ name: String) -> String {
        guard name.utf8.allSatisfy({ $0 < 0x80 }) else { return encoded(name) }
        let isPlain = name.utf8.allSatisfy {
            $0 == 0x20 || $0 == 0x2D || $0 >= 0x30 && $0 <= 0x39 || ($0 | 0x20) >= 0x61 && ($0 | 0x20) <= 0x7A
        }
        if isPlain { return name }
        let escaped = name.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
        return "\"\(escaped)\""
    }

    /// Words of at most 75 octets, each of whole characters (RFC 2047 §2, §5).
    private static func encoded(_ name: String) -> String {
        var words: [String] = [""]
        for scalar in name.unicodeScalars {
            let text = String(scalar).utf8.map { octet -> String in
                let lower = octet | 0x20
                let isPlain = octet >= 0x30 && octet <= 0x39 || octet < 0x80 && lower >= 0x61 && lower <= 0x7A
                if octet == 0x20 { return "_" }
                if isPlain { return String(UnicodeScalar(octet)) }
                return (octet < 16 ? "=0" : "=") + String(octet, radix: 16, uppercase: true)
            }.joined()
            if words[words.count - 1].utf8.count + text.utf8.count > 56 { words.append("") }
            words[words.count - 1] += text
        }
        return words.map { "=?UTF-8?Q?\($0)?=" }.joined(separator: "\r\n ")
    }
}
