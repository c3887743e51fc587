import Figures

extension Configuration {
    static var tenantWatchSection: Setting<Configuration> {
        Setting(
            "tenant-watch", section: \.tenantWatch, TenantRule.settings,
            "What happens if a tenant's mail of the last 24 hours has too many complaints or bounces; see runbooks/figures.md.",
            .shownBefore("dns"))
    }
}

extension TenantRule {
    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "complaints", section: \.complaints, Limits.settings,
                "Complaints, as a share of the delivered recipients.")
            Setting(
                "bounces", section: \.bounces, Limits.settings,
                "Bounces for addresses and domains that do not exist, as a share of the finished recipients.")
            Setting(
                "min-recipients", \.recipientsLeast, .count(1...1_000_000_000),
                "a tenant with fewer recipients is not judged")
            Setting("pool", optional: \.pool, .shortName, "where `move` puts a tenant", .example("doubtful"))
            Setting<Self>(step: { section, rule in
                guard rule.complaints.move ?? rule.bounces.move != nil, !section.has("pool") else { return }
                section.error("pool", "is missing; name the pool that `move` puts a tenant into")
            })
        }
    }
}

extension TenantRule.Limits {
    fileprivate static var settings: SettingTable<Self> {
        let share = SettingKind<Percentage>("a percentage such as 0.3%") { Percentage($0) }.or("never")
        return SettingTable<Self> {
            Setting("warn", \.warn, share, "above this, `chappe status` warns")
            Setting("move", \.move, share, "above this, the tenant gets `pool`")
            Setting("pause", \.pause, share, "above this, its mail waits until an operator resumes it")
        }
    }
}
