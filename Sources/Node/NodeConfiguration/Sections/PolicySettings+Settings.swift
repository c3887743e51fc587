import FilterValues
import MailValues
import MilterAndSpamdProtocols

extension PolicySettings {
    /// After the listeners, whose names it checks.
    static var section: Setting<Configuration> {
        Setting(
            custom: "policy-services",
            "Servers for Postfix's policy protocol, in the order in which they are asked; see runbooks/directories.md.",
            .example(), .shownBefore("dns"),
            showing: [
                ExampleEntry("postfwd", "any name", children: settings.entries(defaults: Self(name: "")))
            ]
        ) { top, name, configuration in
            let table = top.section(name)
            for (name, _) in table.keys(.shortName) {
                var service = Self(name: name)
                let section = table.section(name)
                settings.read(section, into: &service)
                for listener in Set(service.listeners).subtracting(configuration.listeners.map(\.name))
                    .sorted()
                {
                    section.error("listeners", "names `\(listener)`, which is not the name of a listener")
                }
                configuration.policyServices.append(service)
            }
        }
    }

    private static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "address", optional: \.address, .neighbour, "a socket path or host:port",
                .required("give the path of its socket, or host:port"), .example("inet:127.0.0.1:10040"))
            Setting("stages", list: \.stages, .choice, "connect, helo, mail, rcpt, data, end-of-message")
            Setting("directions", list: \.directions, .choice, "the mail that it gets")
            Setting("listeners", list: \.listeners, .shortName, "empty means all")
            Setting("timeout", \.timeout, .duration(from: "100ms", to: "2m"), "for one request")
            Setting("on-failure", \.onFailure, .choice, "tempfail or accept")
        }
    }
}
