package import HTTPMessages
import MailValues
package import SMTPProtocol

extension HTTPHead {
    /// The login that the request asks for. Throws unless it is a request for the injection API.
    ///
    /// A password is checked as with SMTP, so the same limits on failed attempts apply.
    package func login() throws(RequestError) -> AuthenticationStep {
        guard path == InjectAnswer.path else {
            throw RequestError(404, "the only path here is \(InjectAnswer.path)")
        }
        guard method == "POST" else { throw RequestError(405, "the method must be POST") }
        guard let step else {
            throw RequestError(401, "send `Authorization: Bearer TOKEN`, or Basic with an account")
        }
        // A form in a browser cannot send this type, so a web page cannot use a login that the browser has stored.
        guard
            fields["content-type"]?.lowercased().prefix(while: { $0 != ";" && $0 != " " })
                == "application/json"
        else { throw RequestError(415, "Content-Type must be application/json") }
        guard fields["content-encoding"]?.lowercased() ?? "identity" == "identity" else {
            throw RequestError(415, "compressed requests are not supported")
        }
        return step
    }

    package static let idempotencyKeyOctetsLongest = 255

    /// The IETF draft puts the key in quotes, and most clients do not. Both forms name the same key.
    package func idempotencyKey() throws(RequestError) -> String? {
        guard var key = fields["idempotency-key"]?.utf8[...] else { return nil }
        let isQuoted = key.count > 1 && key.first == 0x22 && key.last == 0x22
        if isQuoted { key = key.dropFirst().dropLast() }
        // The reader joins repeated fields with a comma.
        let isSingle =
            isQuoted ? !key.contains(0x22) && !key.contains(0x5C) : key.first != 0x22 && !key.contains(0x2C)
        guard isSingle else {
            throw RequestError(
                400, "send one Idempotency-Key: text without a comma, or a quoted string without escapes")
        }
        let longest = Self.idempotencyKeyOctetsLongest
        guard (1...longest).contains(key.count), key.allSatisfy({ (0x20..<0x7F).contains($0) }) else {
            throw RequestError(400, "Idempotency-Key must have 1 to \(longest) printable ASCII characters")
        }
        return String(decoding: key, as: UTF8.self)
    }

    private var step: AuthenticationStep? {
        let words = fields["authorization"]?.split(separator: " ") ?? []
        guard words.count == 2 else { return nil }
        if words[0].lowercased() == "bearer" {
            return .begin(mechanism: "BEARER", initialResponse: Array(words[1].utf8))
        }
        // RFC 7617 §2
        guard words[0].lowercased() == "basic", var pair = Base64.decode(words[1].utf8),
            let colon = pair.firstIndex(of: 0x3A)
        else { return nil }
        pair[colon] = 0
        return .begin(mechanism: "PLAIN", initialResponse: [0] + pair)
    }
}
