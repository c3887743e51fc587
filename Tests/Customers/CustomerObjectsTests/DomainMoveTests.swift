import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import MailValues
import RoutingPolicy
import Testing

@Suite("A domain that moves to another tenant")
struct DomainMoveTests {
    private let site = CustomerFixture()
    private let anna = PreparedName("anna@acme.example")!

    init() {
        site.set(.domain, "alias.example", ["tenant": "acme", "aliasOf": "acme.example"])
        site.set(
            .domain, "keep.example",
            ["tenant": "acme", "catchAll": ["anna@acme.example", "anna@alias.example"]])
        site.set(
            .account, anna.text,
            ["tenant": "acme", "password": "secret", "role": "administrator", "senders": ["*"]])
        site.set(.token, "shop", ["tenant": "acme", "account": .text(anna.text), "role": "view"])
        site.set(.key, "s._domainkey.acme.example", ["algorithm": "ed25519"])
        site.set(.entry, "block spam.example to anna@acme.example", ["tenant": "acme"])
    }

    private func move(
        _ name: String = "acme.example", to tenant: String = "beta", isSame: Bool = false,
        by author: ChangeAuthor = CustomerFixture.provider
    ) -> AdminProblem.Code? {
        site.apply(DomainMove(to: tenant, sameCustomer: isSame).change(of: name), by: author)
    }

    @Test("takes its objects along in one step, and gives them no rights there", arguments: [true, false])
    func objects(isSame: Bool) {
        let (directory, next) = (site.directory, site.directory.revision + 1)
        #expect(move(isSame: isSame) == nil && move() == nil && directory.revision == next)
        #expect(
            directory.allRecords.filter { $0.tenant == "acme" }.map(\.name).sorted() == [
                "acme", "keep.example",
            ])
        #expect(directory.allRecords.count { $0.tenant == "beta" && $0.fields["role"] == nil } == 8)
        #expect(
            directory.record(.account, anna.text)?.fields["senders"] == ["acme.example", "alias.example"])
        #expect(directory.login(anna)?.since == next)
        #expect(directory.provedTenant(of: Domain("acme.example")) == "beta")
        #expect(directory.record(.domain, "alias.example")?.proof == .pending)
        #expect(directory.domain(Domain("keep.example"))?.catchAll.count == (isSame ? 2 : 0))
    }

    @Test("leaves an account that can be changed, and that cannot send as the domain")
    func formerSender() throws {
        func set(_ name: String, _ password: String) -> AdminProblem.Code? {
            site.set(
                .account, name,
                ["tenant": "acme", "password": .text(password), "senders": ["acme.example", "keep.example"]])
        }
        #expect(set("shop", "secret") == nil && move() == nil)
        #expect(set("shop", "another") == nil && set("till", "secret") == .refused)
        let senders = try #require(site.directory.account("shop")).senders
        #expect(senders.allows(Mailbox(localPart: "a", domain: Domain("keep.example"))))
        #expect(!senders.allows(Mailbox(localPart: "a", domain: Domain("acme.example"))))
    }

    @Test("leaves the provider its administrators")
    func provider() {
        #expect(move(to: "") == nil)
        site.set(.account, anna.text, ["role": "administrator"])
        #expect(move() == nil && site.directory.records(of: .account, tenant: nil).count == 1)
    }

    @Test("stays if the move is not allowed, or does not fit")
    func refusals() {
        #expect(move(by: CustomerFixture.acme) == .forbidden && move("none.example") == .notFound)
        #expect(move(to: "nobody") == .refused && move("alias.example") == .refused)
        site.set(.tenant, "small", ["maxDomains": 1])
        site.set(.token, "shop", ["tenant": "beta", "role": "view"])
        #expect(move(to: "small") == .refused && move() == .refused)
    }
}
