import Cryptography
package import MailValues

/// Tokens for the injection API. Each line has an account and a token, or `sha256:` and the token's digest.
package struct TokenFile: Sendable {
    /// Attempts with tokens are not rate-limited, so a token must be too long to guess.
    package static let tokenOctetsShortest = 32

    /// The account names by the SHA-256 digests of their tokens.
    package private(set) var accounts: [[UInt8]: String] = [:]

    /// An error never quotes a line, because that may be a token.
    package init(_ file: [UInt8]) throws(FileText.Problem) {
        for line in try FileText(file).lines {
            let words = line.octets.split { $0 <= 0x20 }.prefix { $0.first != 0x23 }
            guard !words.isEmpty else { continue }
            guard words.count == 2, let digest = Self.digest(words[1]),
                let name = PreparedName(String(decoding: words[0], as: UTF8.self))
            else {
                throw FileText.Problem(
                    line: line.number,
                    message: "write an account, a space, and a token of at least \(Self.tokenOctetsShortest) "
                        + "characters, such as the output of `openssl rand -hex 32`")
            }
            guard accounts.updateValue(name.text, forKey: digest) == nil else {
                throw FileText.Problem(line: line.number, message: "an earlier line has the same token")
            }
        }
    }

    private static func digest(_ word: ArraySlice<UInt8>) -> [UInt8]? {
        guard word.starts(with: "sha256:".utf8) else {
            return word.count >= tokenOctetsShortest ? SHA256.digest(of: Array(word)) : nil
        }
        let digits = word.dropFirst("sha256:".count).map { Character(Unicode.Scalar($0)).hexDigitValue }
        let values = digits.compactMap { $0.map(UInt8.init) }
        guard digits.count == 64, values.count == 64 else { return nil }
        return (0..<32).map { values[2 * $0] << 4 | values[2 * $0 + 1] }
    }
}
