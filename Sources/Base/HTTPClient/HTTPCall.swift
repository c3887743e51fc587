/// One request to an `http` or `https` URL. It uses no proxy and follows no redirect.
package struct HTTPCall: Sendable {
    package var url: String
    /// For the whole request. Nil means no limit.
    package var timeout: Duration?
    package var answerOctetsLongest: Int
    /// Nil means POST if there is a body, and GET otherwise.
    package var method: String?
    /// Control characters are removed.
    package var fields: [(name: String, value: String)] = []
    package var body: [UInt8]?
    /// A body that is read while it is sent, on a connection of its own. A piece that is nil ends the request.
    package var pieces: (count: Int, read: @Sendable (Int) -> [UInt8]?)?
    /// A Unix socket to connect to, instead of the URL's host.
    package var socketPath: String?
    /// `host:port:addresses` of a stranger's server. Its name is not looked up, and errors do not quote it.
    var stranger: String?

    package init(_ url: String, timeout: Duration?, answerOctetsLongest: Int) {
        (self.url, self.timeout, self.answerOctetsLongest) = (url, timeout, answerOctetsLongest)
    }

    package init(_ url: String, json: [UInt8], timeout: Duration?, answerOctetsLongest: Int = 8 << 20) {
        self.init(url, timeout: timeout, answerOctetsLongest: answerOctetsLongest)
        (body, fields) = (json, [("Content-Type", "application/json")])
    }

    /// Everything but unreserved characters as `%XX` (RFC 3986 §2.3).
    package static func escaped(_ text: String) -> String {
        text.utf8.map { octet in
            switch octet {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F, 0x7E: String(Unicode.Scalar(octet))
            default: (octet < 16 ? "%0" : "%") + String(octet, radix: 16, uppercase: true)
            }
        }.joined()
    }

    /// For libcurl, `Name;` is an empty field, and `Name:` removes a field that it would add.
    var fieldLines: [String] {
        fields.map { $0.value.isEmpty ? "\($0.name);" : "\($0.name): \($0.value)" }
            .map { String(decoding: $0.utf8.filter { $0 >= 0x20 }, as: UTF8.self) } + [
                "Expect:", "Content-Type:",
            ]
    }
}
