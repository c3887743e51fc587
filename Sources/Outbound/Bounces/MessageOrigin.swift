import Cryptography
package import MailValues

/// Who has sent a message, and from where. It travels in the header, so a report names it after the history is gone.
///
/// The text is `chappe-origin:BASE64:`. It is encrypted, because a recipient must not learn the name of a login.
package struct MessageOrigin: Sendable, Equatable {
    static let valueOctetsLongest = 255
    /// The splits of a message get their ids within this time.
    private static let spreadLongest = Duration.seconds(3600)
    private static let mark = Array("chappe-origin:".utf8)
    private static let textOctetsLongest = 2000
    /// With the field's name and the mark, a line has at most 78 characters.
    private static let (firstLineOctets, lineOctets) = (44, 76)

    package var acceptedAt: Timestamp
    package var tenant: String?
    package var account: String?
    package var mailing: String?
    package var pool: String?
    package var source: String?
    package var isTransactional = false

    package init(acceptedAt: Timestamp) { self.acceptedAt = acceptedAt }

    /// It has an LF wherever the field is to be folded. Nil if OpenSSL lacks the cipher.
    package func text(secret: [UInt8]) -> String? {
        let values = [
            "\(acceptedAt.milliseconds / 1000)", tenant, account, mailing, pool, source,
            isTransactional ? "t" : nil,
        ]
        let plain = Array(
            values.map { ($0 ?? "").utf8.prefix(Self.valueOctetsLongest).filter { $0 != 0x0A } }
                .joined(separator: [0x0A]))
        guard let encrypted = Self.cipher(secret).seal(plain) else { return nil }
        let sealed = Base64.encode(encrypted) + [0x3A]
        let rest = stride(from: Self.firstLineOctets, to: sealed.count, by: Self.lineOctets)
            .flatMap { [0x0A] + sealed[$0...].prefix(Self.lineOctets) }
        return String(decoding: Self.mark + sealed.prefix(Self.firstLineOctets) + rest, as: UTF8.self)
    }

    /// The first valid one in `octets` that fits the id. One from another tenant's message does not.
    static func first(in octets: [UInt8], for id: FeedbackID, secrets: [[UInt8]]) -> MessageOrigin? {
        var rest = octets[...]
        for _ in 0..<FeedbackID.candidatesMost {
            guard let start = rest.index(of: mark) else { break }
            rest = rest[(start + mark.count)...]
            let text = rest.prefix(textOctetsLongest).prefix { $0 != 0x3A }.filter { $0 > 0x20 }
            guard let origin = Base64.decode(text).flatMap({ MessageOrigin(sealed: $0, secrets: secrets) }),
                origin.tenant == id.tenant, (origin.acceptedAt - id.message.time).size < spreadLongest
            else { continue }
            return origin
        }
        return nil
    }

    private init?(sealed: [UInt8], secrets: [[UInt8]]) {
        let opened = secrets.compactMap { Self.cipher($0).open(sealed) }
        let values = (opened.first ?? []).split(separator: 0x0A, omittingEmptySubsequences: false)
            .map { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
        guard values.count >= 7, let seconds = values[0].flatMap({ UInt32($0) }) else { return nil }
        acceptedAt = Timestamp(seconds: Int64(seconds))
        (tenant, account, mailing, pool, source) = (values[1], values[2], values[3], values[4], values[5])
        isTransactional = values[6] != nil
    }

    /// The secret has any length and other uses, so the key is derived from it.
    private static func cipher(_ secret: [UInt8]) -> AESSIV {
        AESSIV(key: HMACSHA256.code(of: mark, key: secret), associated: mark)
    }
}
