internal import CCrypt
internal import COpenSSL
internal import MailValues

/// Another system's hash of a password, as crypt(5) or Dovecot writes it.
package struct PasswordHash: Sendable, Equatable {
    /// It never repeats the hash.
    package enum Problem: Error, Equatable, CustomStringConvertible {
        case unknownScheme, damaged, tooCostly

        package var description: String {
            switch self {
            case .unknownScheme: "has no supported scheme, such as $6$, $2y$ or {SSHA256}"
            case .damaged: "is cut off or damaged"
            case .tooCostly: "takes too long to check"
            }
        }
    }

    private enum Form: Equatable {
        case crypt(String)
        /// Of the password, followed by the salt.
        case digest(algorithm: String, value: [UInt8], salt: [UInt8])
    }

    // Anybody can try a login, so the cost of a check is limited.
    package static let bcryptCostMost = 12
    package static let roundsMost = 656_000
    /// The cost of `$5$` and `$6$` also grows with the password.
    package static let passwordOctetsMost = 128
    private static let textOctetsMost = 300
    /// Debian's default, which needs 16 MiB, and the cheaper ones of crypt_gensalt(3).
    private static let yescryptCosts: Set<Substring> = ["j75", "j85", "j7T", "j8T", "j9T"]

    package let text: String
    /// Such as `SHA512-CRYPT`.
    package let scheme: String
    private let form: Form

    package init(_ text: String) throws(Problem) {
        guard text.utf8.count <= Self.textOctetsMost else { throw .damaged }
        self.text = text
        let (label, rest) = Self.parts(of: text)
        if rest.first == "$", label.isEmpty || label == "MD5" || label.hasSuffix("CRYPT") {
            (scheme, form) = (try Self.scheme(ofCrypt: rest), .crypt(String(rest)))
        } else {
            (scheme, form) = (label, try Self.digest(rest, label: label))
        }
    }

    /// Whether the text is meant as a hash, also as a damaged or unsupported one.
    package static func isResembled(by text: String) -> Bool {
        let (label, rest) = parts(of: text)
        if ["CRYPT", "SHA", "MD5", "ARGON2", "PBKDF2"].contains(where: { label.contains($0) }) {
            return rest.count >= 13
        }
        let marks = cryptSchemes.keys.map { "$\($0)$" } + ["$argon2", "$apr1$", "$7$", "SCRAM-SHA-256$"]
        return text.count >= 26 && marks.contains { text.hasPrefix($0) }
    }

    /// Slow by intent. The other system may have hashed the password in UTF-8 or in Latin-1.
    package func accepts(password: String) -> Bool {
        let utf8 = Array(password.utf8)
        guard utf8.count <= Self.passwordOctetsMost, !utf8.contains(0) else { return false }
        if accepts(utf8) { return true }
        let latin1 = password.unicodeScalars.compactMap { UInt8(exactly: $0.value) }
        return latin1 != utf8 && latin1.count == password.unicodeScalars.count && accepts(latin1)
    }

    private func accepts(_ password: [UInt8]) -> Bool {
        switch form {
        case .crypt(let hash):
            var scratch = [UInt8](repeating: 0, count: Int(chappe_crypt_data_size()))
            let phrase = password.map { CChar(truncatingIfNeeded: $0) } + [0]
            let result = scratch.withUnsafeMutableBytes { data in
                crypt_rn(phrase, hash, data.baseAddress, CInt(data.count)).map { String(cString: $0) }
            }
            return isEqualInConstantTime(Array((result ?? "").utf8), Array(hash.utf8))
        case .digest(let algorithm, let value, let salt):
            var result = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
            let input = password + salt
            return EVP_Q_digest(nil, algorithm, nil, input, input.count, &result, nil) == 1
                && isEqualInConstantTime(Array(result.prefix(value.count)), value)
        }
    }

    // MARK: Reading

    private static let cryptSchemes: [Substring: (name: String, lastLength: Int)] = [
        "1": ("MD5-CRYPT", 22), "5": ("SHA256-CRYPT", 43), "6": ("SHA512-CRYPT", 86), "y": ("YESCRYPT", 43),
        "2a": ("BLF-CRYPT", 53), "2b": ("BLF-CRYPT", 53), "2y": ("BLF-CRYPT", 53),
    ]

    private static let digestSchemes: [Substring: (algorithm: String, octets: Int, isSalted: Bool)] = [
        "SSHA": ("SHA1", 20, true), "SSHA256": ("SHA256", 32, true), "SSHA512": ("SHA512", 64, true),
        "SMD5": ("MD5", 16, true), "SHA": ("SHA1", 20, false), "SHA1": ("SHA1", 20, false),
        "SHA256": ("SHA256", 32, false), "SHA512": ("SHA512", 64, false), "MD5": ("MD5", 16, false),
        "PLAIN-MD5": ("MD5", 16, false), "LDAP-MD5": ("MD5", 16, false),
    ]

    /// Splits `{LABEL}rest`. The label is in upper case, or empty.
    package static func parts(of text: String) -> (label: String, rest: Substring) {
        guard text.first == "{", let end = text.firstIndex(of: "}") else { return ("", text[...]) }
        return (text[..<end].dropFirst().uppercased(), text[end...].dropFirst())
    }

    private static func scheme(ofCrypt text: Substring) throws(Problem) -> String {
        var parts = Array(text.split(separator: "$", omittingEmptySubsequences: false).dropFirst())
        guard let (name, lastLength) = cryptSchemes[parts[0]] else { throw .unknownScheme }
        // libcrypt refuses these characters.
        guard parts.count >= 3, parts.last?.count == lastLength,
            text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && !"!*:;\\".utf8.contains($0) })
        else { throw .damaged }
        if name == "BLF-CRYPT" {
            try check(cost: parts[1], in: 4...bcryptCostMost)
        } else if name == "YESCRYPT" {
            guard yescryptCosts.contains(parts.remove(at: 1)) else { throw .tooCostly }
        } else if name != "MD5-CRYPT", parts[1].hasPrefix("rounds=") {
            try check(cost: parts.remove(at: 1).dropFirst("rounds=".count), in: 1000...roundsMost)
        }
        guard parts.count == 3 else { throw .damaged }
        return name
    }

    private static func check(cost text: Substring, in range: ClosedRange<Int>) throws(Problem) {
        guard let cost = Int(text), cost >= range.lowerBound else { throw .damaged }
        guard cost <= range.upperBound else { throw .tooCostly }
    }

    private static func digest(_ text: Substring, label: String) throws(Problem) -> Form {
        let name = label.prefix { $0 != "." }
        let encoding = label[name.endIndex...]
        guard let (algorithm, size, isSalted) = digestSchemes[name],
            ["", ".HEX", ".B64", ".BASE64"].contains(encoding)
        else { throw .unknownScheme }
        let isHex = encoding == ".HEX" || !isSalted && text.count == 2 * size
        guard let octets = isHex ? [UInt8](hexDigits: text.lowercased()) : Base64.decode(text.utf8),
            isSalted ? octets.count > size : octets.count == size
        else { throw .damaged }
        return .digest(algorithm: algorithm, value: Array(octets[..<size]), salt: Array(octets[size...]))
    }
}

extension ScramVerifier {
    /// Reads our own form, or Dovecot's: `{SCRAM-SHA-256}ITERATIONS,SALT,STORED-KEY,SERVER-KEY`.
    package init?(imported text: String) {
        let (label, rest) = PasswordHash.parts(of: text)
        let parts = rest.split(separator: ",", omittingEmptySubsequences: false)
        self.init(text: parts.count == 4 ? "\(label)$\(parts[0]):\(parts[1])$\(parts[2]):\(parts[3])" : text)
    }
}
