import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import MailValues
import QueueEngine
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

    @Test("keeps the suppressions of the same customer, and those of the provider for the domain alone")
    func suppressions() {
        func lists(_ tenant: String?, _ sender: String) -> Set<String?> {
            Set(site.directory.formerOwners(ofMailOf: tenant, from: Domain(sender)).map(\.tenant))
        }
        #expect(move(to: "", isSame: true) == nil)
        #expect(site.directory.formerOwners(of: nil).map(\.tenant) == ["acme"])
        #expect(lists(nil, "acme.example") == ["acme"] && lists(nil, "other.example").isEmpty)
        #expect(move(isSame: true) == nil && lists("acme", "keep.example").isEmpty)
        #expect(lists("beta", "acme.example") == ["acme", nil] && lists("beta", "beta.example") == ["acme"])
        #expect(
            move(to: "") == nil && lists(nil, "acme.example").isEmpty && lists("beta", "beta.example").isEmpty
        )
    }

    @Test("gives the same customer its own part of earlier mail", arguments: [true, false])
    func earlierMail(isSame: Bool) throws {
        let time = try #require(site.directory.record(.domain, "keep.example")).stamp.createdAt
        let recipients = ["keep.example", "acme.example"].map {
            Recipient(
                RecipientPath(
                    sender: nil,
                    written: .init(Mailbox(localPart: "a", domain: Domain($0)), owner: .tenant("acme"))))
        }
        var envelope = Envelope(
            id: QueueID(at: time, entropyHigh: 0, entropyLow: 1), acceptedAt: time, reversePath: .null,
            recipients: recipients, sizeOctets: 1, origin: .init(listener: "smtp"))
        envelope.keeper = .tenant("acme")
        #expect(move(isSame: isSame) == nil)
        let part = site.directory.part(of: envelope, movedTo: "beta")
        #expect(part?.recipients.map { $0.progress.state == .waiting } == (isSame ? [false, true] : nil))
        envelope.keeper = .provider
        #expect(site.directory.part(of: envelope, movedTo: "beta") == nil)
    }
}
