import Cryptography
import DNSRecords
import MailValues
import TestSupport

@testable import MailAuthentication

/// A message, its session and the DNS around it. Lookups of `down.test` fail.
struct Scene: Sendable {
    static let key = Ed25519PrivateKey(seed: [UInt8](repeating: 7, count: 32))!
    static let keyRecord = "k=ed25519; p=\(base64(key.publicKey))"

    var client = "192.0.2.3"
    var sender: String? = "strong-bad@a.test"
    var text = "From: x@a.test\r\nSubject: hi\r\n\r\nbody\r\n"
    var zone = ZoneResolver.Zone()

    init() {
        fail("down.test")
        publish("s._domainkey.a.test", [Self.keyRecord])
    }

    mutating func publish(_ name: String, _ records: [String]) {
        zone.txt[name] = records.map { Array($0.utf8) }
    }
    mutating func fail(_ name: String) { zone.errors[name] = .temporary(detail: "SERVFAIL") }

    /// Signs From and the body in the simple form, without the code under test.
    mutating func sign(_ tags: String = "v=1; d=a.test; s=s; h=from", name: String = "DKIM-Signature") {
        let hash = Self.base64(SHA256.digest(of: Array("body\r\n".utf8)))
        let field = "\(name):\(tags); a=ed25519-sha256; bh=\(hash); b="
        text = field + Self.signature("From: x@a.test\r\n" + field) + "\r\n" + text
    }

    func check(
        _ content: MessageContent? = nil, asked: @escaping @Sendable (String) async -> Void = { _ in }
    ) async -> AuthenticationResults {
        let parts = sender?.split(separator: "@")
        let path: ReversePath =
            parts.map { .mailbox(Mailbox(localPart: String($0[0]), domain: Domain($0[1]))) } ?? .null
        return await .check(
            content ?? MessageContent([Array(text.utf8)]),
            from: SessionIdentity(client: IPAddress(client), helloName: "helo.test", reversePath: path),
            trustedSealers: ["a.test"], resolver: ZoneResolver({ $0 = zone }, asked: asked),
            now: Timestamp(seconds: 1000))
    }

    static func signature(_ text: String) -> String { base64(key.sign(SHA256.digest(of: Array(text.utf8)))) }
    static func base64(_ octets: [UInt8]) -> String { Base64.encode(octets)[...].text }
}

func times(_ count: Int, _ text: String) -> String { String(repeating: text, count: count) }
