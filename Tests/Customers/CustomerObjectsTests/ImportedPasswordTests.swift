import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import MailValues
import Testing

@Suite("An account with an imported hash")
struct ImportedPasswordTests {
    private static let hash = ObjectBody.Value.text("$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/.")
    private let site = CustomerFixture()
    private let anna = PreparedName("anna@acme.example")!
    private let verifier = ScramVerifier(password: Array("pencil".utf8), salt: [1], iterations: 4096)

    init() { site.set(.account, anna.text, ["tenant": "acme", "passwordHash": Self.hash]) }

    private func convert() throws {
        site.directory.replace(
            try #require(site.directory.importedPassword(of: anna)).hash, of: anna, with: verifier)
    }

    @Test("keeps its sessions at the conversion, and its verifier at the next import")
    func conversion() throws {
        let since = site.directory.login(anna)?.since
        site.directory.stored.conversion.set { [site] in #expect(site.apply($0) == nil) }
        #expect(site.set(.account, anna.text, ["mailing": "news"], by: CustomerFixture.acme) == nil)
        try convert()
        #expect(site.set(.account, anna.text, ["verifier": Self.hash]) == nil)
        #expect(site.directory.login(anna)?.account.verifier == verifier)
        #expect(site.directory.login(anna)?.since == since && !site.directory.stored.hasImportedPasswords)
    }

    @Test("loses it with a new password, which a late conversion does not undo")
    func newPassword() throws {
        site.directory.stored.conversion.set { [site, anna] in
            site.set(.account, anna.text, ["password": "another"])
            #expect(site.apply($0) == .refused)
        }
        try convert()
        #expect(site.directory.record(.account, anna.text)?.fields["passwordHash"] == nil)
    }

    @Test("neither logs in nor hides SCRAM while it is disabled")
    func disabled() {
        #expect(site.directory.stored.hasImportedPasswords)
        site.set(.account, anna.text, ["disabled": true])
        #expect(!site.directory.stored.hasImportedPasswords)
        site.set(.account, "bob", ["passwordHash": Self.hash])
        #expect(site.directory.importedPassword(of: anna) == nil)
    }

    @Test("is refused in `password`, from a tenant, and beside a member of 0.3.0")
    func refusals() throws {
        #expect(site.set(.account, "bob", ["password": Self.hash]) == .badRequest)
        #expect(
            site.set(.account, anna.text, ["passwordHash": Self.hash], by: CustomerFixture.acme) == .forbidden
        )
        let (author, body) = (CustomerFixture.provider, ObjectBody(["name": "bob", "verifier": Self.hash]))
        let change = try PreparedChange(ObjectChange(.account, body), by: author, in: site.directory)
        var draft = ChangeDraft(
            site.directory, site.configured, by: author, number: 9, at: Timestamp(seconds: 0))
        draft.olderMembers = ["mx2"]
        #expect(throws: AdminProblem.self) { try draft.add(change) }
    }
}
