import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import Intake
import MailAuthentication
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import Testing

/// Accounts, tokens and keys.
extension BothOrigins {
    private static let login = "anna@acme.example"
    private static let keyName = "mail._domainkey.acme.example"
    private static let apiSecret = String(repeating: "a", count: 32)
    private static let injectSecret = String(repeating: "b", count: 32)
    private static let signingKey = SigningKey.generate(.ed25519)
    private static let verifier = ScramVerifier(
        password: [1], salt: [1], iterations: ScramVerifier.iterationsLeast)

    private func siteWithLogins(_ origin: Origin) throws -> Site {
        let (verifier, key) = (Self.verifier.text, String(decoding: Self.signingKey.fileText, as: UTF8.self))
        let digest = SHA256.digest(of: Array(Self.apiSecret.utf8)).hexDigits
        guard origin == .file else {
            return try Site(
                origin,
                [
                    (
                        .account, Self.login,
                        ["verifier": .text(verifier), "tenant": "acme", "role": "view", "senders": ["*"]]
                    ),
                    (.account, "off", ["verifier": .text(verifier), "disabled": true]),
                    (.token, "panel", ["digest": .text(digest), "tenant": "acme", "role": "help-desk"]),
                    (
                        .token, "shop",
                        ["secret": .text(Self.injectSecret), "tenant": "acme", "account": .text(Self.login)]
                    ),
                    (.key, Self.keyName, ["privateKey": .text(key)]),
                ])
        }
        let files = [
            "accounts": "\(Self.login) \(verifier) *\noff \(verifier) -\n",
            "tokens": "\(Self.login) \(Self.injectSecret)\n", "dkim/acme.example/mail.key": key,
        ]
        return try Site(
            origin,
            more: """
                authentication: {accounts: accounts, tokens: tokens}
                dkim: {directory: dkim}
                admin: {web: {roles: {\(Self.login): view}}}
                accounts: {\(Self.login): {tenant: acme}, "off": {disabled: true}}
                tokens: {panel: {tenant: acme, role: help-desk, digest: \(digest)}}
                """, files: files)
    }

    /// The decisions about MAIL FROM and about From.
    private func maySend(
        as text: String, login: String, senders: SenderScope? = nil, _ site: Site
    ) throws -> [Bool] {
        let mailbox = try #require(AddressTarget(text)?.mailbox)
        let client = ClientIdentity(address: .v4(1), listener: .submission, account: login, senders: senders)
        return [
            site.relay.senderDecision(.mailbox(mailbox), client: client) == nil,
            site.relay.authorDecision(
                account: login, senders: senders, .own, NamedAuthors(authors: [mailbox])) == nil,
        ]
    }

    @Test(
        "accounts and tokens have the rights of their tenant, until it is suspended",
        arguments: Origin.allCases)
    func accountsAndTokens(origin: Origin) throws {
        let site = try siteWithLogins(origin)
        let (anna, off) = (try #require(PreparedName(Self.login)), try #require(PreparedName("off")))
        #expect(site.plan.accounts[anna]?.verifier == Self.verifier)
        #expect(site.plan.accounts[off] == nil && site.directory.hasAccount(off))
        let callers = [
            site.directory.caller(account: Self.login), site.directory.caller(token: Self.apiSecret),
        ]
        #expect(callers.map { $0?.role } == [.view, .helpDesk])
        #expect(callers.allSatisfy { $0?.tenant?.name == "acme" })
        #expect(site.directory.account(forToken: Array(Self.injectSecret.utf8)) == Self.login)
        #expect(site.directory.caller(token: Self.injectSecret) == nil)
        #expect(try maySend(as: "x@acme.example", login: Self.login, site) == [true, true])
        #expect(try maySend(as: "x@beta.example", login: Self.login, site) == [false, false])
        #expect(site.customers.set(.token, "new", ["tenant": "acme", "account": .text(Self.login)]) == nil)
        site.customers.set(.tenant, "acme", ["suspended": true])
        #expect(site.plan.intake.relay.isSuspended(account: anna.text))
        #expect(site.directory.caller(token: Self.apiSecret) == nil)
    }

    @Test("a key signs for its domain and below, but not for another owner", arguments: Origin.allCases)
    func keySigns(origin: Origin) throws {
        let site = try siteWithLogins(origin)
        #expect(
            site.customers.set(.domain, "sub.acme.example", ["tenant": "beta", "proof": "operator"]) == nil)
        let names = ["acme.example", "news.acme.example", "x.sub.acme.example", "beta.example"]
        #expect(names.map { site.plan.outbound.signer.keys(for: Domain($0)).count } == [1, 1, 0, 0])
    }

    @Test("a tenant can store a key for its domain", arguments: Origin.allCases)
    func keyForDomain(origin: Origin) throws {
        let site = try Site(origin, [(.domain, "shop.example", ["tenant": "acme", "recipients": ["anna"]])])
        #expect(
            site.customers.set(
                .key, "s._domainkey.shop.example", ["algorithm": "ed25519"], by: CustomerFixture.acme) == nil)
        #expect(site.plan.outbound.signer.keys(for: Domain("shop.example")).count == 1)
    }

    @Test(
        "the API finds an object, and neither changes nor exposes one of a file", arguments: Origin.allCases)
    func objectsInAPI(origin: Origin) throws {
        let (site, isFile) = (try siteWithLogins(origin), origin == .file)
        #expect(site.directory.records(of: .account, for: nil, from: .stored).isEmpty == isFile)
        #expect(site.directory.records(of: .account, for: "acme", from: .all).map(\.name) == [Self.login])
        #expect(throws: AdminProblem.self) {
            try site.directory.record(.account, named: Self.login, for: "beta", from: .all)
        }
        let record = try site.directory.record(.account, named: Self.login, for: "acme", from: .all)
        #expect((record.body(withSecrets: true).text("verifier") == nil) == isFile)
        #expect((record.body().text("file") != nil) == isFile)
        #expect(record.body(isForTenant: true).text("file") == nil)
        let objects: [(ObjectKind, String)] = [
            (.account, Self.login), (.token, "panel"), (.key, Self.keyName),
        ]
        for (kind, name) in objects {
            #expect(
                site.customers.set(kind, name, ["tenant": "acme"], isRemoval: true)
                    == (isFile ? .refused : nil))
        }
        for author in isFile ? [CustomerFixture.provider, CustomerFixture.acme] : [] {
            let change = ObjectChange(.account, record.body())
            let problem = #expect(throws: AdminProblem.self) {
                try PreparedChange(change, by: author, in: site.directory)
            }
            #expect(problem?.description.contains("/accounts") == (author.tenant == nil))
        }
    }

    @Test(
        "with the setting, a login sends as the aliases of its owner that lead to it",
        arguments: Origin.allCases, [true, false])
    func sendsAsAlias(origin: Origin, isOn: Bool) throws {
        let anna = "anna@shop.example"
        let aliases = [
            "info": "anna, bob", "all": "info", "sales": "bob", "bob": "bob, anna", "carl": "anna",
            "detour": "back@other.example",
        ]
        let site = try Site(
            origin,
            [
                (
                    .domain, "shop.example",
                    ["recipients": ["anna", "bob"], "aliases": .table(aliases), "catchAll": .list([anna])]
                ),
                (.domain, "old.example", ["aliasOf": "shop.example"]),
                (
                    .domain, "other.example",
                    ["tenant": "beta", "recipients": ["x"], "aliases": .table(["back": anna])]
                ),
            ], more: "authentication: {send-as-aliases: \(isOn)}\n")
        site.customers.set(.account, "carl@shop.example", ["verifier": .text(Self.verifier.text)])
        let allowed = ["Info@shop", "info+tag@shop", "all@shop", "anna@old", "info@old"]
        let refused = [
            "sales@shop", "bob@shop", "bob+x@shop", "carl@shop", "any@shop", "any@old", "detour@shop",
            "back@other",
        ]
        for name in allowed + refused {
            let (address, expected) = (name + ".example", isOn && allowed.contains(name))
            #expect(try maySend(as: address, login: anna, site) == [expected, expected], "\(name)")
            // LDAP and Dovecot give the senders with the login.
            #expect(
                try maySend(as: address, login: "u17", senders: SenderScope([anna]), site) == [
                    expected, expected,
                ])
        }
    }

    @Test("a tenant sees the route of its domain, but not the provider's lookup", arguments: Origin.allCases)
    func hiddenFromTenant(origin: Origin) throws {
        let fields: CustomerFixture.Fields = [
            "tenant": "acme", "route": ["10.0.0.1"], "http": "https://panel.example/%s",
        ]
        let site = try Site(origin, [(.domain, "shop.example", fields)])
        let record = try #require(site.directory.record(.domain, "shop.example"))
        let shown = record.body(isForTenant: true).fields
        #expect(record.body().fields["http"] != nil)
        #expect(shown["route"] != nil && shown["http"] == nil && shown["file"] == nil)
    }
}
