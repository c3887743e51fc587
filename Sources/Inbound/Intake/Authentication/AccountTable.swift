package import Cryptography
internal import SMTPProtocol

/// The accounts and their tokens. Event loops call it, so it answers from memory.
package protocol AccountDirectory: ImportedPasswords {
    /// Grows with each change.
    var revision: UInt64 { get }

    /// True also if it may not log in.
    func hasAccount(_ name: PreparedName) -> Bool
    /// The account, and the revision at which it got its password. Nil also if it may not log in.
    func login(_ name: PreparedName) -> (account: Account, since: UInt64)?
    func account(forToken token: [UInt8]) -> String?
}

/// The logins of one configuration: its directory, and its client certificates. A reload makes a new table.
package final class AccountTable: Sendable {
    let directory: (any AccountDirectory)?
    private let certificates: CertificateAccounts
    /// What most accounts cost, so that a made-up name costs the same.
    private let usualIterations: Int

    /// - Parameter iterations: Those of each verifier that the operator has made.
    package init(
        directory: (any AccountDirectory)? = nil, certificates: CertificateAccounts = CertificateAccounts(),
        iterations: [Int] = []
    ) {
        (self.directory, self.certificates) = (directory, certificates)
        let costs = Dictionary(iterations.map { ($0, 1) }, uniquingKeysWith: +)
        usualIterations =
            costs.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key ?? ScramVerifier.iterationsDefault
    }

    package subscript(name: PreparedName) -> Account? { directory?.login(name)?.account }

    /// The name that a client has given, as its account spells it.
    func name(_ given: String) -> PreparedName? {
        PreparedName(given).map { directory?.spelling(of: $0) ?? $0 }
    }

    /// True also for a disabled account, which must not log in through LDAP or Dovecot instead.
    func contains(_ name: PreparedName) -> Bool { directory?.hasAccount(name) == true }

    /// Whether a user of a `LoginSource` must not have this name, because it would get the rights of an account.
    func reserves(_ name: PreparedName) -> Bool {
        contains(name) || name.text.hasPrefix("certificate:")
    }

    /// The account's verifier, or for a name that nobody has one that no password fits.
    func verifier(for name: PreparedName, secret: [UInt8]) -> ScramVerifier {
        self[name]?.verifier
            ?? ScramVerifier(decoyFor: name.withASCIIDomain.text, secret: secret, iterations: usualIterations)
    }

    /// A token ends with its account.
    func account(forToken token: [UInt8]) -> String? {
        directory?.account(forToken: token).flatMap { PreparedName($0) }
            .flatMap { self[$0]?.name.text }
    }

    func account(for tls: TLSFacts) -> String? {
        if let fingerprint = tls.peerFingerprint, let account = certificates.byFingerprint[fingerprint] {
            return account
        }
        for name in tls.verifiedPeerNames {
            if let account = certificates.byName[name] { return account }
        }
        return nil
    }
}
