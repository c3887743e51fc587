import BlockLists
import ConfigurationSupport
import Cryptography
import MailAuthentication
import MailValues
import RoutingPolicy
import SmallFiles
import SourceAddresses
import SourceWatch
import TestSupport
import Testing

@testable import NodeConfiguration

@Suite("The sections outbound and dkim")
struct OutboundConfigurationTests {
    private func text(_ outbound: String) -> String { ConfigurationFixture.text("\noutbound: {\(outbound)}") }

    @Test("a node uses its own addresses, and those in no pool form the default pool")
    func pools() throws {
        let sources = try ConfigurationFixture.parse(
            text(
                """
                addresses: {192.0.2.1: {node: MX.example.org}, 192.0.2.2: {node: other.example.org}, 192.0.2.3: {}}, \
                pools: {bulk: {addresses: {192.0.2.2: 5, 192.0.2.3: 2}, sender-domains: .news.example}}, watch: {lists: []}
                """)
        ).outbound.sources
        let own = sources.pools(on: Domain("mx.example.org"))
        #expect(own.pools == ["default": .init([.v4(0xC000_0201): 1]), "bulk": .init([.v4(0xC000_0203): 2])])
        #expect(sources.domains == [Domain("news.example")])
    }

    @Test(
        "the limit on watched domains can be raised, and a warning comes before it",
        arguments: [
            (921, "", 921, 0), (922, "", 922, 1), (1100, "", 1024, 1), (1100, "domain-limit: 2000,", 1100, 0),
        ])
    func domainLimit(count: Int, setting: String, watched: Int, warnings: Int) throws {
        let names = (0..<count).map { "d\($0).example" }.joined(separator: ", ")
        let configuration = try ConfigurationFixture.parse(
            text("watch: {\(setting) lists: [], domains: [\(names)]}"))
        #expect(configuration.outbound.sources.domains.count == watched)
        #expect(configuration.warnings.count { $0.message.contains("domain-limit") } == warnings)
    }

    @Test(
        "comments and white space in the SRS file are no part of a secret",
        arguments: [
            ("# replaced in December\r\n 0123456789abcdef \r\n", "SRS0=pgtxYP21=LB=example.net=Anna"),
            ("0123456789abcdef\nold:\n", "line 2: a secret needs 16 characters"),
            ("# nothing", "must have 1 to 16 secrets"),
        ])
    func srsSecret(text: String, expected: String) throws {
        try withFolder { folder in
            try SmallFile(folder + "/secret").replace(with: Array(text.utf8))
            let settings = """
                hostname: mx.example.org
                postmaster: postmaster@example.org
                user: root
                group: root
                listeners: [{kind: mx, address: "127.0.0.1:25", tls: none}]
                srs: {domain: srs.example, secret-file: secret}
                sender-routes: {shop: {senders: [shop@example.net], route: {smarthost: 192.0.2.9}}}
                """
            try SmallFile(folder + "/chappe.yaml").replace(with: Array(settings.utf8))
            let (plan, problems) = NodePlan.examine(path: folder + "/chappe.yaml")
            let anna = Mailbox(localPart: "Anna", domain: Domain("example.net"))
            let rewritten = plan?.outbound.senderRewriting?.rewritten(
                anna, now: Timestamp(seconds: 1_800_000_000))
            let result = rewritten?.localPart ?? "\(problems)"
            #expect(result.contains(expected))
            let shop = Mailbox(localPart: "shop+1", domain: Domain("example.net"))
            #expect(
                plan?.outbound.senderRewriting?.rewritten(shop, now: Timestamp(seconds: 0)) ?? shop == shop)
        }
    }

    @Test(
        "a mistake is named with its remedy",
        arguments: [
            ("pools: {a: {addresses: 192.0.2.9}}", "names 192.0.2.9, which is not in `outbound.addresses`"),
            ("pools: {a: {accounts: x}}", "must name at least one address"),
            (
                "addresses: [192.0.2.1], pools: {a: {addresses: 192.0.2.1, listeners: bulk}}",
                "but the listeners are mx"
            ),
            (
                "addresses: [192.0.2.1], pools: {a: {addresses: 192.0.2.1, accounts: x}, b: {addresses: 192.0.2.1, accounts: x}}",
                "`x`, which already has a pool"
            ),
            (
                "addresses: {192.0.2.1: {via: 'socks5://u:secret@10.0.0.9:1080'}}",
                "put the login into the section `credentials`"
            ),
            ("addresses: {192.0.2.1: {via: 'http://10.0.0.9:80'}}", "expects a proxy such as socks5://"),
            ("addresses: [192.0.2.1]", "so no address is watched"),
            ("header: {networks: 10.0.0.0/8}", "give the name of the field"),
            (
                "addresses: [\((0...1024).map { "10.0.\($0 / 256).\($0 % 256)" }.joined(separator: ","))]",
                "more than 1024 addresses"
            ),
        ])
    func mistakes(outbound: String, message: String) {
        let problems = ConfigurationFixture.problems(text(outbound))
        #expect(
            problems.contains { $0.contains(message) } && !problems.contains { $0.contains("secret") },
            "\(problems)")
    }

    @Test("the key directory may be OpenDKIM's, and each unusable file is named")
    func keys() throws { try withFolder { try checkKeys(in: DKIMKeyFolder($0 + "/dkim")) } }

    private func checkKeys(in folder: DKIMKeyFolder) throws {
        #expect(folder.read().problems.isEmpty)
        let key = DKIMSigningKey(domain: "example.org", selector: "new", key: .generate(.ed25519))
        try Folder(folder.path).create(owner: nil)
        try folder.change(folder.add(key, as: .next), to: .retired)
        func write(_ name: String, _ octets: [UInt8], mode: UInt32 = 0o600) throws {
            try SmallFile("\(folder.path)/\(name)").replace(with: octets, mode: mode)
        }
        try write("example.org/Mail.private", key.key.fileText)
        try write("example.org/Mail.txt", [])
        // A copy from the member that rotated leaves these.
        try write("example.org/mail.next", key.key.fileText)
        try write("example.org/new.key", key.key.fileText)
        try write("example.org/open.key", key.key.fileText, mode: 0o644)
        try write("example.org/small.key", SigningKey.generate(.rsa, bits: 512).fileText)
        try write("example.net.key", key.key.fileText)
        try Folder(folder.path + "/t.example").create(owner: nil)
        try write("t.example/mail.private.txt", key.key.fileText)
        let (entries, problems) = folder.read()
        #expect(entries.map { "\($0.key.selector) \($0.use.rawValue)" } == ["mail key", "new old"])
        #expect(folder.directoriesWithoutKey(beside: entries) == [folder.path + "/t.example"])
        #expect(
            problems.count == 3
                && zip(problems, ["move the key", "open.key", "512 bits"]).allSatisfy { $0.contains($1) })
    }

    @Test("a second reading keeps an unchanged key, and notices a new key, a broken file and a wrong mode")
    func keysAgain() throws {
        try withFolder { path in
            let (folder, other) = (DKIMKeyFolder(path), SigningKey.generate(.ed25519))
            let key = DKIMSigningKey(domain: "example.org", selector: "s", key: .generate(.ed25519))
            let file = SmallFile(try folder.add(key, as: .active).path)
            let first = try #require(folder.read().entries.first)
            #expect(folder.read().entries.first?.key.key === first.key.key)
            try file.replace(with: other.fileText)
            #expect(folder.read().entries.map(\.key.key.publicKey) == [other.publicKey])
            try file.replace(with: other.fileText, mode: 0o644)
            #expect(folder.read().problems.count == 1)
            try file.replace(with: other.fileText.dropLast(40))
            #expect(folder.read().problems.count == 1)
        }
    }
}
