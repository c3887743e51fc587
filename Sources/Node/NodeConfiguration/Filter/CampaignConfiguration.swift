package import FilterValues

/// The recognition of spam campaigns.
package struct CampaignConfiguration: Sendable, Equatable {
    package var mode = CheckMode.watch
    package var spamLeast = 20
    package var holdTime = Duration.seconds(2 * 86_400)
    package var wait = Duration.seconds(5)
    package var noticeInterval = Duration.seconds(3600)

    package init() {}

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        let table = SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, off, or watch: only record", .preset("on"))
            Setting(
                "messages", \.spamLeast, .count(3...1_000_000),
                "spam messages in an hour that make a campaign")
            Setting(
                "hold-for", \.holdTime, .duration(from: "1m", to: "3d"),
                "then the held messages are delivered")
            Setting(
                "wait", \.wait, .duration(from: "0s", to: "5m"),
                "delay for doubtful incoming mail of a new kind")
            Setting(
                "notice-every", \.noticeInterval, .duration(from: "1m", to: "1d"),
                "least time between two notices to the postmaster about held mail")
        }
        return SettingTable<FilterConfiguration> {
            Setting(
                "campaigns", section: \.campaigns, table,
                "Hold mail on all nodes that looks like spam from several senders; see runbooks/campaigns.md."
            )
        }
    }
}
