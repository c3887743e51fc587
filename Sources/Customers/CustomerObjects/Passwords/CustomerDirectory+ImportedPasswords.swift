import AdminProtocol
package import Cryptography
import Intake
import MailValues

extension CustomerDirectory: ImportedPasswords {
    package func importedPassword(of name: PreparedName) -> (hash: PasswordHash, verifier: ScramVerifier)? {
        guard stored.hasImportedPasswords, login(name) != nil,
            let fields = record(.account, name.text)?.fields,
            let hash = try? fields.text("passwordHash").map(PasswordHash.init),
            let verifier = fields.text("verifier").flatMap({ ScramVerifier(text: $0) })
        else { return nil }
        return (hash, verifier)
    }

    /// The change names the account's version, so it cannot undo a later one.
    package func replace(_ hash: PasswordHash, of name: PreparedName, with verifier: ScramVerifier) {
        guard let record = stored.record(.account, name.text), record.fields.text("passwordHash") == hash.text
        else { return }
        var change = ObjectChange(.account, record.body())
        change.body.fields["verifier"] = .text(verifier.text)
        // Its `senders` may name a domain that the tenant has lost.
        (change.isConversion, change.isRestored) = (true, true)
        stored.conversion(change)
    }
}

extension StoredObjects {
    /// Whether an enabled account cannot use SCRAM yet.
    package var hasImportedPasswords: Bool { count(in: .importedPasswords) > 0 }
}

extension CustomerDirectory.Group {
    static let importedPasswords = index("passwordHash", kind: ObjectKind.account.rawValue)
}

extension ObjectRecord {
    var awaitsConversion: Bool {
        guard key.kind == ObjectKind.account.rawValue else { return false }
        let fields = fields { $0 == "hashScheme" || $0 == "disabled" }
        return fields["hashScheme"] != nil && !fields.flag("disabled")
    }
}
