package import MailValues

/// Parses a file that contains one secret.
package enum SecretText {
    /// Without what editors put around it: a mark at the beginning, line ends behind it.
    package static func read(_ octets: [UInt8]) throws(FileText.Problem) -> String {
        let file = try FileText(octets)
        // Another letter would be another password.
        if let line = file.guessedLines.first { throw .init(line: line, message: FileText.guessRemedy) }
        var text = file.octets[...]
        while let end = text.lastIndex(of: 0x0A),
            text[end...].dropFirst().allSatisfy({ $0 == 0x20 || $0 == 0x09 })
        {
            text = text[..<end]
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// What is probably no part of the secret and is sent all the same. Never tells the secret.
    package static func doubt(about secret: String, user: String = "") -> String? {
        if secret.utf8.contains(0x0A) {
            return "it has several lines, and all of them are sent as the password"
        }
        if secret.utf8.first == 0x20 || secret.utf8.last == 0x20 || secret.utf8.last == 0x09 {
            return "it begins or ends with a space or tab, which is sent as a part of the password"
        }
        if isPostfixLine(secret) {
            return "it looks like a line of Postfix's `sasl_passwd`, and all of it is sent as the password; "
                + "write the password alone, without host and user"
        }
        if !user.isEmpty, secret.hasPrefix("\(user):") {
            return "it begins with the user's name, which is sent as a part of the password; "
                + "write the password alone"
        }
        if let first = secret.unicodeScalars.first, let last = secret.unicodeScalars.last,
            secret.unicodeScalars.count > 1, quotes.contains(first), quotes.contains(last)
        {
            return "it is in quotation marks, which are sent as a part of the password; "
                + "write the password without them"
        }
        return nil
    }

    private static let quotes = Set(
        "\"'\u{201C}\u{201D}\u{201E}\u{2018}\u{2019}\u{201A}\u{AB}\u{BB}".unicodeScalars)

    /// `[smtp.example.org]:587 user:secret`
    private static func isPostfixLine(_ secret: String) -> Bool {
        let words = secret.split(maxSplits: 1) { $0 == " " || $0 == "\t" }
        guard words.count == 2, words[1].dropFirst().contains(":") else { return false }
        let host = words[0]
        return host.hasPrefix("[") && host.contains("]")
            || host.contains(".") && host.last != "."
                && host.utf8.allSatisfy { octet in
                    octet == 0x2D || octet == 0x2E || octet == 0x3A || octet == 0x40 || octet == 0x5F
                        || (0x30...0x39).contains(octet) || (0x61...0x7A).contains(octet | 0x20)
                }
    }
}
