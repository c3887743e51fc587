package import Intake
package import MailValues

/// Reputation checks of clients. Each listener selects its own action.
package struct GateConfiguration: Sendable, Equatable {
    /// Nil means loopback and the relay networks.
    package var protected: [Network]?
    package var follows = true
    package var slowing = Slowing.Limits()
    package init() {}

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting<Self>(
                custom: "protected",
                """
                Networks that are never delayed or blocked, even by `chappe host block`. Default: loopback and \
                `relay.networks`. A list replaces the default, so include those too.
                """, .example(#"[127.0.0.0/8, "::1", 10.0.0.0/8]"#)
            ) { section, name, gate in
                guard section.has(name) else { return }
                gate.protected = section.values(
                    name, .network(ifAll: "no client is ever refused; list only your own networks"))
            }
            Setting(
                "follow", \.follows, .flag,
                """
                Also apply the automatic blocks of other members. If one member blocks a host, this node delays it. \
                If two do, this node treats the host as blocked. The listener's `reputation` limits the action.
                """)
            Setting(
                "delay", \.slowing.delay, .duration(from: "100ms", to: "1m"),
                "delay of replies to a client with a bad reputation")
            Setting(
                "waiting", \.slowing.waitingMost, .count(0...100_000),
                "replies that may be delayed at the same time; further such clients get 421")
        }
    }
}
