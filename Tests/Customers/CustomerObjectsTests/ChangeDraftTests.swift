import AdminProtocol
import Cryptography
import CustomerSupport
import Intake
import MailAuthentication
import MailValues
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import CustomerObjects

@Suite("Changes of customer objects")
struct ChangeDraftTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let kind: ObjectKind
        let name: String
        let fields: CustomerFixture.Fields
        let code: AdminProblem.Code?

        init(_ kind: ObjectKind, _ name: String, _ fields: CustomerFixture.Fields, _ code: AdminProblem.Code?)
        {
            (self.kind, self.name, self.fields, self.code) = (kind, name, fields, code)
        }

        var testDescription: String { "\(kind) \(name) \(fields.keys.sorted())" }
    }

    private let site = CustomerFixture()
    private var directory: CustomerDirectory { site.directory }

    private static let ofProvider: [Case] = [
        Case(.domain, "Bücher.example.", ["tenant": "acme"], nil),
        Case(.domain, "beta.example", ["tenant": "acme"], .refused),
        Case(.domain, "new.example", ["tenant": "nobody"], .refused),
        Case(.domain, "acme.example", ["version": 0], .refused),
        Case(.domain, "acme.example", ["aliases": .table(["x": "y", "y": "x"])], .badRequest),
        Case(.domain, "acme.example", ["recipients": ["anna"], "catchAll": ["ghost"]], .badRequest),
        Case(
            .domain, "acme.example",
            ["recipients": ["anna"], "aliases": .table(["x": "anna+x, b@far.example"])], nil),
        Case(.domain, "acme.example", ["tagAt": "20", "rejectAt": "2"], .badRequest),
        Case(.domain, "acme.example", ["version": 99], .refused),
        Case(.domain, "acme.example", ["recipients": ["x@beta.example"]], .badRequest),
        Case(.domain, "acme.example", ["recipients": "anna"], .badRequest),
        Case(.domain, "acme.example", ["recipient": ["anna"]], .badRequest),
        Case(.domain, "acme.example", ["route": ["host:port"]], .badRequest),
        Case(.domain, "acme.example", ["pool": "bulk"], .refused),
        Case(.domain, "acme.example", ["tagAt": "six"], .badRequest),
        Case(.domain, "acme.example", ["recipients": .list((0..<60_000).map { "user\($0)" })], .badRequest),
        Case(.domain, "localhost", [:], .badRequest),
        Case(.tenant, "acme", ["title": "a\tb"], .badRequest),
        Case(.account, "anna", [:], .badRequest),
        Case(.account, "anna", ["password": "a password", "totp": "short"], .badRequest),
        Case(.token, "t", [:], .badRequest),
        Case(.source, "192.0.2.1", ["weight": 0], .badRequest),
    ]

    private static let ofTenant: [Case] = [
        Case(.domain, "acme.example", ["recipients": ["bob"], "tagAt": "4"], nil),
        Case(.domain, "acme.example", ["route": ["10.0.0.1"]], .forbidden),
        Case(.domain, "beta.example", [:], .forbidden),
        Case(.domain, "free.example", [:], .forbidden),
        Case(.tenant, "acme", ["maxDomains": 9], .forbidden),
        Case(.account, "bob@acme.example", ["password": "a password"], nil),
        Case(.account, "bob@beta.example", ["password": "a password"], .forbidden),
        Case(.account, "root", ["password": "a password"], .forbidden),
        Case(
            .account, "bob@acme.example", ["password": "a password", "senders": ["beta.example"]], .refused),
        Case(.key, "s._domainkey.beta.example", ["algorithm": "ed25519"], .forbidden),
        Case(.entry, "block spam.example", ["tenant": "beta"], .forbidden),
        Case(.webhook, "w", ["url": "https://hooks.example/x"], nil),
        Case(.webhook, "w", ["url": "https://10.0.0.1/x"], .badRequest),
        Case(.webhook, "w", ["url": "http://localhost/x", "internal": true], .forbidden),
    ]

    @Test("a wrong change of the provider is refused, and changes nothing", arguments: ofProvider)
    func provider(_ sample: Case) {
        let before = directory.revision
        #expect(site.set(sample.kind, sample.name, sample.fields) == sample.code)
        #expect((directory.revision == before) == (sample.code != nil))
    }

    @Test("a tenant changes only what is its own", arguments: ofTenant)
    func tenant(_ sample: Case) {
        #expect(site.set(sample.kind, sample.name, sample.fields, by: CustomerFixture.acme) == sample.code)
    }

    @Test("the same request again changes nothing, and a change without the password keeps it")
    func repeated() throws {
        let fields: CustomerFixture.Fields = ["tenant": "acme", "password": "secret"]
        site.set(.account, "Bob@acme.example", fields)
        let revision = directory.revision
        #expect(site.set(.account, "bob@acme.example", fields) == nil && directory.revision == revision)
        site.set(.account, "bob@acme.example", ["role": "view"])
        let login = try #require(PreparedName("bob@acme.example").flatMap(directory.login))
        #expect(login.since == revision && login.account.verifier.accepts(password: Array("secret".utf8)))
        #expect(directory.record(.account, "bob@acme.example")?.body().fields["verifier"] == nil)
    }

    @Test("a domain with accounts is not removed by accident, and a tenant's password has a least length")
    func guards() {
        let short = String(repeating: "x", count: PreparedChange.passwordShortest - 1)
        let acme = CustomerFixture.acme
        #expect(site.set(.account, "bob@acme.example", ["password": .text(short)], by: acme) == .badRequest)
        #expect(site.set(.account, "bob@acme.example", ["password": .text(short + "x")], by: acme) == nil)
        #expect(site.set(.domain, "acme.example", isRemoval: true) == .refused)
    }

    @Test("quotas limit domains and recipients, and a suspended tenant can neither send nor log in")
    func quotas() {
        site.set(.tenant, "acme", ["maxDomains": 1, "maxRecipientsPerDay": 5])
        site.set(.account, "bob@acme.example", ["tenant": "acme", "password": "a password", "role": "view"])
        #expect(site.set(.domain, "second.example", ["tenant": "acme"]) == .refused)
        #expect(
            directory.refusal(ofTenant: "acme") == nil
                && directory.caller(account: "bob@acme.example")?.tenant?.name == "acme")
        directory.countSending { _ in 5 }
        #expect(
            directory.refusal(ofTenant: "acme")?.code == 452 && directory.refusal(ofTenant: "beta") == nil)
        site.set(.tenant, "acme", ["suspended": true])
        #expect(
            directory.refusal(ofTenant: "acme")?.code == 550
                && directory.caller(account: "bob@acme.example") == nil)
    }

    @Test("a tenant has at most ten webhooks")
    func countLimit() {
        let codes = (0...10).map {
            site.set(.webhook, "w\($0)", ["url": "https://hooks.example/"], by: CustomerFixture.acme)
        }
        #expect(codes.compactMap { $0 } == [.refused] && directory.webhooks(for: "beta").isEmpty)
    }

    @Test("a removed domain takes its keys along, and its accounts no longer send from it")
    func removal() throws {
        site.set(.key, "s._domainkey.acme.example", ["algorithm": "ed25519"])
        site.set(.domain, "sub.acme.example", ["tenant": "beta", "proof": "operator"])
        site.set(.account, "mailer", ["tenant": "acme", "password": "a password"])
        let (senders, anna) = (
            try #require(directory.account("mailer")).senders,
            Mailbox(localPart: "a", domain: Domain("acme.example"))
        )
        #expect(
            senders.allows(anna) && !senders.allows(Mailbox(localPart: "a", domain: Domain("beta.example"))))
        #expect(
            directory.keys(at: "acme.example", for: "news.acme.example").count == 1
                && directory.keys(at: "acme.example", for: "sub.acme.example").isEmpty)
        #expect(site.set(.tenant, "acme", isRemoval: true) == .refused)
        #expect(site.set(.domain, "acme.example", isRemoval: true) == nil)
        #expect(directory.count(of: .key) == 0 && !senders.allows(anna))
    }

    @Test("a token works until it expires")
    func tokens() {
        let secret = String(repeating: "s", count: 32)
        site.set(.token, "t", ["tenant": "acme", "role": "view", "secret": .text(secret)])
        #expect(
            directory.caller(token: secret)?.role == .view && directory.caller(token: secret + "x") == nil)
        #expect(site.set(.token, "u", ["role": "administrator", "secret": .text(secret)]) == .refused)
        site.set(.token, "t", ["tenant": "acme", "role": "view", "expires": "2020-01-01"])
        #expect(directory.caller(token: secret) == nil)
    }

    @Test("an object must not contradict the configuration")
    func configured() {
        var site = site
        site.configured.hasDomain = { $0.name == "file.example" }
        #expect(site.set(.domain, "file.example") == .refused)
    }

    @Test("both spellings of a domain name one account", arguments: [0, 1])
    func spellings(stored: Int) {
        let (site, names) = (CustomerFixture(), ["anna@bücher.example", "anna@xn--bcher-kva.example"])
        site.set(.domain, "bücher.example", ["tenant": "acme"])
        for name in [names[stored], names[1 - stored]] {
            #expect(site.set(.account, name, ["tenant": "acme", "password": "secret"]) == nil)
            #expect(site.directory.accountName(name) == names[stored])
        }
        #expect(site.set(.token, "shop", ["tenant": "acme", "account": .text(names[1 - stored])]) == nil)
        #expect(site.directory.record(.token, "shop", tenant: "acme")?.fields["account"] == [names[stored]])
    }
}
