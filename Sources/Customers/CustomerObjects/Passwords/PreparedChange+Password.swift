import AdminProtocol
import Cryptography

extension PreparedChange {
    /// Turns each form of a password into a `verifier`. Beside a `passwordHash`, that is one which no password fits.
    mutating func preparePassword(_ old: ObjectRecord.Fields, isByTenant: Bool) throws(AdminProblem) {
        try hashPassword(old, shortest: isByTenant ? Self.passwordShortest : 1)
        let field = fields["passwordHash"] == nil ? "verifier" : "passwordHash"
        guard let text = fields.text(field) else { return }
        if let verifier = ScramVerifier(imported: text) {
            (fields["verifier"], fields["passwordHash"]) = ([verifier.text], nil)
            return
        }
        do { _ = try PasswordHash(text) } catch {
            throw AdminProblem(.badRequest, "`\(field)` \(error)", advice: "give a `password` instead")
        }
        // A hash costs more than a verifier, and takes SCRAM from all customers.
        guard !isByTenant else { throw AdminProblem(.forbidden, "only the provider can import a hash") }
        let decoy = ScramVerifier(
            decoyFor: name, secret: Self.random(), iterations: ScramVerifier.iterationsDefault)
        (fields["verifier"], fields["passwordHash"]) = ([decoy.text], [text])
    }

    /// The same password again keeps the verifier, so that a repeated request changes nothing.
    private mutating func hashPassword(_ old: ObjectRecord.Fields, shortest: Int) throws(AdminProblem) {
        guard let text = fields.removeValue(forKey: "password")?.first else { return }
        guard !PasswordHash.isResembled(by: text) else {
            throw AdminProblem(.badRequest, "`password` is a hash", advice: "give it as `passwordHash`")
        }
        guard text.count >= shortest else {
            throw AdminProblem(.badRequest, "`password` must have at least \(shortest) characters")
        }
        guard let password = OpaqueString(text)?.octets else {
            throw AdminProblem(.badRequest, "`password` is too long, or has characters that are not allowed")
        }
        let known = old.text("verifier").flatMap { ScramVerifier(text: $0) }
        let verifier =
            known.flatMap { $0.accepts(password: password) ? $0 : nil }
            ?? ScramVerifier(password: password, salt: Array(Self.random().prefix(ScramVerifier.saltOctets)))
        fields["verifier"] = [verifier.text]
        fields["passwordHash"] = nil
    }
}
