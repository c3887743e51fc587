import CustomerObjects

/// Reads `tenants` and `sender-entries`.
extension Configuration {
    static var tenantsSection: Setting<Configuration> {
        Setting(
            custom: "tenants",
            "Customers, with the fields of `chappe tenant add`; see runbooks/customers.md.", .example(),
            showing: [
                .yaml("acme:"), .yaml("  title: Acme Ltd"), .yaml("  suspended: false"),
                .yaml("  paused: false"), .yaml("  pool: default"), .yaml("  pools: [default]"),
                .yaml("  copies: require"),
                .yaml("  max-domains: 10"), .yaml("  max-accounts: 100"),
                .yaml("  max-recipients-per-day: 5000"), .yaml("  max-queued-messages: 10000"),
                .yaml("  rates: [5/s]"),
            ]
        ) { top, name, configuration in
            for (name, section) in top.section(name).objects(of: .tenant) {
                let fields = section.fields(of: .tenant)
                section.report(TenantTerms(fields).problems, of: .tenant)
                section.finish()
                configuration.objects.add(
                    ObjectRecord(.tenant, name, tenant: name, fields, origin: section.origin))
            }
        }
    }

    static var entriesSection: Setting<Configuration> {
        Setting(
            custom: "sender-entries", "Allow and block entries, with the fields of `chappe entry add`.",
            .example(),
            showing: [.yaml("block spam.example: {tenant: acme, expires: 2030-01-31, note: ticket 4711}")]
        ) { top, name, configuration in
            for (name, section) in top.section(name).objects(of: .entry) {
                var fields = section.fields(of: .entry)
                let terms = EntryTerms(fields)
                section.report(terms.problems, of: .entry)
                fields["expires"] = terms.expires.map { ["\($0)"] }
                configuration.objects.add(
                    ObjectRecord(.entry, name, tenant: section.tenant(), fields, origin: section.origin))
                section.finish()
            }
        }
    }
}
