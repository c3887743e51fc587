import MailValues
import SMTPProtocol
import TestSupport

@testable import SMTPTransport

/// A TLS client and server. The test carries the octets between them.
final class TLSPair {
    let client = ManualConnection()
    let server = ManualConnection()

    init(
        server serverContext: TLSServerContext, client clientContext: TLSClientContext,
        name: String = "mx.example.test", mode: DialTarget.TLSMode = .may
    ) {
        server.connection.startTLS(TLSSession(accepting: serverContext))
        client.connection.startTLS(TLSSession(connecting: clientContext, name: name, mode: mode))
    }

    /// Carries octets, `slice` at a time, until neither side has output.
    func carry(slice: Int = .max) {
        while true {
            if let octets = client.nextWrite() {
                server.feed(octets, slice: slice)
            } else if let octets = server.nextWrite() {
                client.feed(octets, slice: slice)
            } else {
                return
            }
        }
    }

    var clientFacts: TLSFacts? { client.seen.handshakes.first }
    var serverFacts: TLSFacts? { server.seen.handshakes.first }
}

extension TLSFixtures.Identity {
    var identity: TLSIdentity {
        TLSIdentity(certificate: Array(certificate.utf8), key: Array(key.utf8), name: "fixture")
    }
}

extension TLSServerContext {
    static func fixture(
        _ identities: [TLSFixtures.Identity] = [TLSFixtures.host], oldest: TLSVersion = .v12,
        clients: TLSServerSettings.ClientCertificates = .notAsked
    ) throws -> TLSServerContext {
        try TLSServerContext(
            settings: TLSServerSettings(
                identities: identities.map(\.identity), oldestVersion: oldest, clientCertificates: clients))
    }
}

extension TLSClientContext {
    static func fixture(identity: TLSFixtures.Identity? = nil) throws -> TLSClientContext {
        try TLSClientContext(
            settings: TLSClientSettings(
                authorities: .only(Array(TLSFixtures.authority.utf8)), identity: identity?.identity))
    }
}
