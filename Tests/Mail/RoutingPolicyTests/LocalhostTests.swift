import MailValues
import Testing

@testable import RoutingPolicy

@Suite("Names at localhost")
struct LocalhostTests {
    private static func readers(
        _ name: String, orOthers: Bool = true, _ domains: [RelayDomain] = []
    ) throws -> [String] {
        var settings = RelaySettings(
            hostname: Domain("mx.example.org"),
            postmaster: Mailbox(localPart: "post", domain: Domain("example.org")))
        let text = try FileText(Array("www: ops@localhost\nops: a@x.org".utf8))
        settings.aliases = AliasFile(parsing: text).entries.map(\.alias)
        settings.relayDomains = domains
        return AliasTable(settings).readers(of: name, orOthers: orOthers).map(\.description)
    }

    @Test("are names at this host for an alias")
    func target() throws { #expect(try Self.readers("www") == ["a@x.org"]) }

    @Test("have the mailboxes that `relay.domains` gives to localhost, for those who may send to anybody")
    func mailbox() throws {
        let domains = [RelayDomain("localhost", recipients: .listed(RecipientSet(["anna"])))]
        #expect(try Self.readers("anna", domains) == ["anna@localhost"])
        #expect(try Self.readers("anna", orOthers: false, domains) == [])
        #expect(try Self.readers("bob", domains) == [])
    }
}
