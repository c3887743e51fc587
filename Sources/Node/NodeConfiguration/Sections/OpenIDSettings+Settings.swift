import AdminProtocol
import OAuth

extension OpenIDSettings {
    static var settings: SettingTable<Self> {
        let scope = SettingKind.text.limited("scopes that include `openid`, separated by spaces") {
            $0.split(separator: " ").contains("openid")
        }
        return SettingTable<Self> {
            Setting(
                "issuer", \.issuer, .protectedURL, "exactly as the provider writes it",
                .required("give the provider's issuer URL"), .example("https://login.example.org"))
            OAuthClient.settings.embedded(at: \Self.client)
            Setting(
                "page-url", \.pageURL, .protectedURL, "also the redirect URI at the provider",
                .required("give the URL at which users open this page"),
                .example("https://mx.example.org:8025/"))
            Setting("scope", \.scope, scope, "some providers also need `groups`")
            Setting("groups-claim", \.groupsClaim, .text, "the claim that lists groups or roles")
            Setting(
                "groups", roles: \.groups, by: .text, "roles by group", example: "mail-admins: administrator")
            Setting(
                "users", roles: \.users, by: .text, "roles by verified address, or by subject",
                example: "vera@example.org: view")
            Setting<Self>(step: { section, settings in
                guard settings.groups.isEmpty, settings.users.isEmpty else { return }
                section.warning("groups", "and `users` are empty, so the provider's users cannot log in")
            })
        }
    }
}

extension Setting {
    /// A table of roles on the web page.
    init<Key>(
        _ name: String, roles field: WritableKeyPath<Owner, [Key: PageRole]>, by kind: SettingKind<Key>,
        _ help: String, example: String...
    ) {
        self.init(custom: name, help, .example(), showing: example.map(ExampleEntry.yaml)) {
            section, name, owner in
            let table = section.section(name)
            for (name, key) in table.keys(kind) { owner[keyPath: field][key] = table.value(name, .choice) }
        }
    }
}
