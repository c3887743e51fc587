import Cryptography
import Intake

private struct FixedAccounts: AccountDirectory {
    let accounts: [Account]
    let disabled: [String]
    let tokens: [[UInt8]: String]
    let revision: UInt64 = 0

    func hasAccount(_ name: PreparedName) -> Bool { login(name) != nil || disabled.contains(name.text) }

    func login(_ name: PreparedName) -> (account: Account, since: UInt64)? {
        accounts.first { $0.name == name }.map { ($0, 0) }
    }

    func importedPassword(of name: PreparedName) -> (hash: PasswordHash, verifier: ScramVerifier)? { nil }
    func replace(_ hash: PasswordHash, of name: PreparedName, with verifier: ScramVerifier) {}

    func account(forToken token: [UInt8]) -> String? { tokens[SHA256.digest(of: token)] }
}

extension AccountTable {
    convenience init(
        _ accounts: [Account], disabled: [String] = [], tokens: [[UInt8]: String] = [:],
        certificates: CertificateAccounts = CertificateAccounts()
    ) {
        self.init(
            directory: FixedAccounts(accounts: accounts, disabled: disabled, tokens: tokens),
            certificates: certificates,
            iterations: accounts.map(\.verifier.iterations))
    }
}
