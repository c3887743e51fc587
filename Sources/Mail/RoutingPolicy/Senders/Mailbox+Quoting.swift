import MailValues

/// Local parts that are built from other local parts must be quoted as a whole (RFC 5321 §4.1.2).
extension Mailbox {
    private static let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))

    var unquotedLocalPart: String {
        let octets = localPart.utf8
        guard octets.count >= 2, octets.first == Self.quote, octets.last == Self.quote else {
            return localPart
        }
        var plain: [UInt8] = []
        var isEscaped = false
        for octet in octets.dropFirst().dropLast() {
            isEscaped = !isEscaped && octet == Self.backslash
            if !isEscaped { plain.append(octet) }
        }
        return String(decoding: plain, as: UTF8.self)
    }

    init(unquotedLocalPart text: String, domain: Domain) {
        guard text.isEmpty || text.utf8.contains(where: " \"(),:;<>@[\\]".utf8.contains) else {
            self.init(localPart: text, domain: domain)
            return
        }
        let escaped = text.utf8.flatMap {
            $0 == Self.quote || $0 == Self.backslash ? [Self.backslash, $0] : [$0]
        }
        self.init(localPart: "\"\(String(decoding: escaped, as: UTF8.self))\"", domain: domain)
    }
}
