package import Cryptography

/// The accounts that still have another system's hash of their password.
package protocol ImportedPasswords: Sendable {
    /// Nil also if the account may not log in. No password fits the verifier, and it changes with the hash.
    func importedPassword(of name: PreparedName) -> (hash: PasswordHash, verifier: ScramVerifier)?
    /// Returns at once. If the verifier cannot be stored, a later login brings another.
    func replace(_ hash: PasswordHash, of name: PreparedName, with verifier: ScramVerifier)
}

extension ImportedPasswords {
    /// Checks a password as the client has sent it, and converts the hash if it is right. Slow by intent.
    func accepts(_ password: String, of name: PreparedName, _ hash: PasswordHash, salt: [UInt8]) -> Bool {
        guard let prepared = OpaqueString(password) else { return false }
        // Also for a wrong password, or a cheap hash would show that the account exists.
        let verifier = ScramVerifier(password: prepared.octets, salt: salt)
        guard hash.accepts(password: password) else { return false }
        replace(hash, of: name, with: verifier)
        return true
    }
}
