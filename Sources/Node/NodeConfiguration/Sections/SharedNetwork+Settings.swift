import MailValues
import RoutingPolicy

extension SharedNetwork {
    /// `relay.shared-networks`
    static var section: Setting<Configuration> {
        let empty = Self(
            name: "", networks: NetworkSet(), senderDomains: [], authorDomains: [], headerName: "",
            headerValue: "")
        return Setting(
            custom: "shared-networks",
            """
            Provider networks that you share with other customers, such as Microsoft 365. The node relays their \
            mail only if the given header has the given value, and the envelope sender and the From header have \
            the listed domains. The envelope sender may be empty. Forwarded mail needs a listed domain in \
            Resent-From, in Sender or in an SRS address. The node refuses other mail at the end of DATA.
            """, .example(), showing: [.item(settings(trusted: NetworkSet()).entries(defaults: empty))]
        ) { relay, name, configuration in
            for item in relay.sections(name) {
                var shared = empty
                settings(trusted: configuration.relay.networks).read(item, into: &shared)
                configuration.relay.sharedNetworks.append(shared)
            }
        }
    }

    private static func settings(trusted: NetworkSet) -> SettingTable<Self> {
        let required = Setting<Self>.Option.required("add it; a shared network needs all of its conditions")
        let network = SettingKind.network.warning { network in
            guard trusted.contains(network.address) else { return nil }
            return
                "\(network) is in `relay.networks` too, so it may relay without these conditions; remove it there"
        }
        let header = SettingTable<Self> {
            Setting(
                "name", \.headerName, .headerName, "name of the header", required, .example("X-OriginatorOrg")
            )
            Setting(
                "value", \.headerValue, .text, "value that it must have", required, .example("example.org"))
        }
        return SettingTable<Self> {
            Setting(
                "name", \.name, .shortName, "name in logs", .required("give a name for the logs"),
                .example("office-cloud"))
            Setting(
                "networks", list: \.networks, network, "the provider's networks", required,
                .example("[192.0.2.0/24]"))
            Setting(
                "mail-from-domains", list: \.senderDomains, .domain, "allowed for the envelope sender",
                required, .example("[example.org]"))
            Setting(
                "from-domains", list: \.authorDomains, .domain, "allowed for every author in From", required,
                .example("[example.org]"))
            Setting("header", group: header, "header in which the provider names the customer", required)
        }
    }
}
