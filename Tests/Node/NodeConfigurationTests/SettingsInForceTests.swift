import ConfigurationSupport
import NodeConfiguration
import Testing

@Suite("Settings in force")
struct SettingsInForceTests {
    private static func page(_ more: String, changedOnly: Bool) throws -> SettingsInForce {
        try SettingsInForce.parse(
            ConfigurationFixture.text(more), path: "chappe.yaml", directory: "/etc/chappe",
            files: ConfigurationFixture.files(contents: ["/etc/chappe/hub": "hunter2"]),
            changedOnly: changedOnly)
    }

    private static let more = """
        limits: {recipients: 500, errors: 20}
        credentials: {hub: {user: me, password-file: hub}}
        relay: {networks: [10.0.0.0/8], domains: {a.example: {recipients: [anna], route: {smarthost: "b.example:25"}}}}
        routes: {default: mx}

        """

    private static func value(_ name: String, in page: SettingsInForce) -> [String]? {
        page.settings.first { $0.name == name }?.values
    }

    @Test("defaults are shown beside what the file says")
    func showsAll() throws {
        let page = try Self.page(Self.more, changedOnly: false)
        #expect(Self.value("limits.recipients", in: page) == ["500"])
        #expect(Self.value("limits.sessions", in: page) == ["20000"])
        #expect(Self.value("limits.message-size", in: page) == ["50MiB"])
        #expect(Self.value("delivery.retry.lifetime", in: page) == ["5d"])
        #expect(Self.value("listeners[0].tls", in: page) == ["starttls"])
        #expect(Self.value("admin.metrics", in: page) == ["none"])
        #expect(Self.value("authentication.mechanisms", in: page)?.count == 5)
        #expect(Self.value("relay.domains.a.example.route.tls", in: page) == ["may"])
        #expect(Self.value("data-directory", in: page) == ["/var/lib/chappe"])
        #expect(!page.text.contains("hunter2"))
    }

    @Test("a duration is shown in its largest whole unit", arguments: ["30d", "36h", "75s", "60001ms"])
    func showsDurations(_ text: String) throws {
        let page = try Self.page("delivery: {retry: {lifetime: \(text)}}", changedOnly: true)
        #expect(Self.value("delivery.retry.lifetime", in: page) == [text])
    }

    @Test("only what differs is shown where that is asked for")
    func showsChanged() throws {
        let page = try Self.page(Self.more, changedOnly: true)
        #expect(Self.value("limits.recipients", in: page) == ["500"])
        #expect(Self.value("limits.errors", in: page) == nil)
        #expect(Self.value("delivery.port", in: page) == nil)
        #expect(page.settings.allSatisfy { !$0.isDefault })
        #expect(page.text.contains("limits:\n  recipients: 500\n"))
    }

    @Test("what is shown is a configuration again, and means the same", arguments: [false, true])
    func isConfiguration(_ changedOnly: Bool) throws {
        let page = try Self.page(Self.more, changedOnly: changedOnly)
        let again = try SettingsInForce.parse(
            page.text, path: "chappe.yaml", directory: "/etc/chappe", files: ConfigurationFixture.files(),
            changedOnly: changedOnly)
        #expect(again.text == page.text)
        #expect(again.settings == page.settings)
    }
}
