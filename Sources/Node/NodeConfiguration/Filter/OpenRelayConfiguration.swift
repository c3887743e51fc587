package import FilterValues
package import MailValues

/// Detection of open relays that send to this node.
package struct OpenRelayConfiguration: Sendable, Equatable {
    package static let open = FindingKind(
        "relay.open", weight: 7, cause: "open-relay", summary: "The client is an open relay")
    package static let suspected = FindingKind(
        "relay.suspected", weight: 1, cause: "open-relay",
        summary: "The client relayed the message for a stranger")
    package static let trap = FindingKind("relay.trap", weight: 5, summary: "A recipient is a spam trap")

    package var mode = CheckMode.on
    package var blockTime = Duration.seconds(6 * 3600)
    package var traps: Set<Mailbox> = []

    package init() {}

    package var findingKinds: [FindingKind] { [Self.open, Self.suspected, Self.trap] }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        let table = SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("block-for", \.blockTime, .duration(from: "1s", to: "7d"), "duration of a block")
            Setting(
                "traps", list: \.traps, .mailbox,
                "Spam traps: addresses that no honest sender uses. `relay.domains` must accept them as recipients."
            )
        }
        return SettingTable<FilterConfiguration> {
            Setting(
                "open-relays", section: \.relays, table,
                """
                Block hosts that relay spam for strangers; see `chappe relay ls`. A block applies on all nodes once \
                two nodes have evidence of their own. Hosts in `gate.protected` are never blocked.
                """)
        }
    }
}
