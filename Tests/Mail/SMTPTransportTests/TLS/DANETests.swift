import Cryptography
import MailValues
import SMTPProtocol
import TestSupport
import Testing

@testable import SMTPTransport

@Suite("Handshakes with TLSA records")
struct DANETests {
    private static func record(_ usage: UInt8, of pem: String) -> [UInt8] {
        let text = pem.split(separator: "\n").dropFirst().dropLast().joined()
        return [usage, 0, 1] + SHA256.digest(of: Base64.decode(text.utf8) ?? [])
    }

    @Test(
        "a record for the certificate needs no name, and one for its issuer does",
        arguments: [
            (record(3, of: TLSFixtures.host.certificate), ["other.test"], nil),
            (record(3, of: TLSFixtures.stranger.certificate), ["mx.example.test"], .noMatchingTLSA),
            (record(2, of: TLSFixtures.authority), ["base.test", "mx.example.test"], nil),
            (record(2, of: TLSFixtures.authority), ["base.test"], .wrongName),
        ] as [([UInt8], [String], CertificateFault?)])
    func handshake(record: [UInt8], names: [String], fault: CertificateFault?) throws {
        let chain = TLSFixtures.host.certificate + "\n" + TLSFixtures.authority
        let identity = TLSIdentity(
            certificate: Array(chain.utf8), key: Array(TLSFixtures.host.key.utf8), name: "host")
        let pair = try TLSPair(
            server: TLSServerContext(settings: .init(identities: [identity])), client: .fixture(),
            mode: .dane(records: [[3, 0, 0, 0x30], record], names: names))
        pair.carry()
        let seen: CertificateFault? =
            if case .certificateRefused(let fault, _)? = pair.client.seen.errors.first { fault } else { nil }
        #expect(seen == fault && (pair.clientFacts != nil) == (fault == nil))
        if fault == nil { #expect(pair.server.seen.handshakes.first?.serverName == names[0]) }
    }
}
