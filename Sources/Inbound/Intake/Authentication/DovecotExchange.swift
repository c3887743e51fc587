package import Cryptography
package import MailValues
package import SMTPProtocol

/// The client's side of one connection to Dovecot's authentication service, protocol version 1.
package struct DovecotExchange: Sendable {
    package enum Step: Sendable, Equatable {
        /// The handshake is complete.
        case ready
        case accepted(PreparedName)
        case refused
    }

    package static let lineOctetsLongest = 16_384

    private var offersPlain = false
    private var isReady = false

    package init() {}

    package static func greeting(process: Int32) -> [UInt8] {
        Array("VERSION\t1\t1\nCPID\t\(process)\n".utf8)
    }

    /// The client's text appears only in base 64.
    ///
    /// With `no-penalty`, Dovecot does not delay all users behind one address. The node limits failures itself.
    package static func request(
        _ name: PreparedName, password: String, from facts: ConnectionFacts
    ) -> [UInt8] {
        var fields = ["AUTH", "1", "PLAIN", "service=smtp", "nologin", "no-penalty", "lip=\(facts.local)"]
        if facts.client != ConnectionFacts.unknownClient { fields.append("rip=\(facts.client)") }
        if facts.tls != nil { fields.append("secured") }
        let message = Base64.encode("\0\(name.text)\0\(password)".utf8)
        return Array((fields + ["resp="]).joined(separator: "\t").utf8) + message + [0x0A]
    }

    /// Nil if more lines must follow. An error never quotes the line, which may contain the password.
    package mutating func handle(_ line: [UInt8]) throws(NeighbourFailure) -> Step? {
        let fields = line.split(separator: 0x09).map { String(decoding: $0, as: UTF8.self) }
        switch (isReady, fields.first, fields.dropFirst().first) {
        case (false, "VERSION", "1"), (false, "SPID", _), (false, "CUID", _), (false, "COOKIE", _): return nil
        case (false, "MECH", let name):
            offersPlain = offersPlain || name?.uppercased() == "PLAIN"
            return nil
        case (false, "DONE", _):
            guard offersPlain else { throw NeighbourFailure("`plain` is missing from its `auth_mechanisms`") }
            isReady = true
            return .ready
        case (true, "OK", "1"): return try Self.success(fields)
        case (true, "FAIL", "1"):
            guard fields.contains("temp") || fields.contains("code=temp_fail") else { return .refused }
            throw NeighbourFailure("its password database has failed")
        default: throw NeighbourFailure("the answer is not in version 1 of Dovecot's authentication protocol")
        }
    }

    private static func success(_ fields: [String]) throws(NeighbourFailure) -> Step {
        let keys = fields.map { $0.prefix { $0 != "=" } }
        if keys.contains("nologin") { return .refused }
        // A proxy often accepts every password, and leaves the check to its back end.
        if keys.contains("proxy") { throw NeighbourFailure("it is a proxy; use the socket of a back end") }
        let name = fields.first { $0.hasPrefix("user=") }.flatMap { PreparedName($0.dropFirst(5)) }
        return name.map(Step.accepted) ?? .refused
    }
}
