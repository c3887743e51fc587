package import FilterValues
package import SenderPolicy

/// Greylisting. Allow and block entries are orders and have no settings.
package struct SenderConfiguration: Sendable, Equatable {
    package var greylist = Greylist()
    package init() {}

    package var findingKinds: [FindingKind] { [] }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {
            Setting(
                "greylisting", section: \.senders.greylist, greylistSettings,
                """
                A message that reaches the `greylist` threshold gets a temporary refusal until the sender retries, \
                at any node. Authenticated senders, forwarders and mailing lists are never delayed.
                """)
        }
    }

    private static var greylistSettings: SettingTable<Greylist> {
        SettingTable<Greylist> {
            Setting("delay", \.delay, .duration(from: "1s", to: "1h"), "time until a retry is accepted")
            Setting(
                "retry-window", \.retryWindow, .duration(from: "4h", to: "7d"),
                "how long the first attempt is remembered")
            Setting(
                "remember", \.memory, .duration(from: "1h", to: "60d"),
                "how long a sender that retried is not delayed again")
        }
    }
}
