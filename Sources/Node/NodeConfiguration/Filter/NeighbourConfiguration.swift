package import FilterValues
package import MailValues
import MilterAndSpamdProtocols

/// rspamd as one more opinion.
package struct RspamdConfiguration: Sendable, Equatable {
    package static let finding = FindingKind(
        "rspamd.score", weight: 6, summary: "Half of rspamd's score, from -3 to 6")

    package var mode = CheckMode.on
    package var address: NeighbourAddress?
    package var timeout = Duration.seconds(15)
    package var onFailure = FilterAction.accept

    package init() {}

    package var findingKinds: [FindingKind] { address == nil ? [] : [Self.finding] }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        let table = SettingTable<Self> {
            Setting(
                "address", optional: \.address, .neighbour, "rspamd's normal worker",
                .example("127.0.0.1:11333"))
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("timeout", \.timeout, .duration(from: "100ms", to: "5m"), "time for one message")
            Setting(
                "on-failure", \.onFailure, .words(["accept": .accept, "tempfail": .tempfail, "hold": .hold]),
                "if rspamd gives no result: accept, tempfail or hold")
        }
        return SettingTable<FilterConfiguration> {
            Setting(
                "rspamd", section: \.rspamd, table,
                "Add rspamd's opinion to the score; see runbooks/neighbours.md.")
        }
    }
}

/// The ports at which the filter answers other mail servers.
package struct ServeConfiguration: Sendable, Equatable {
    package enum Dialect: String, Sendable, CaseIterable { case rspamd, spamd, milter }

    private var rspamd: [SocketEndpoint] = []
    private var spamd: [SocketEndpoint] = []
    private var milter: [SocketEndpoint] = []
    package var clients = NetworkSet(["127.0.0.0/8", "::1"].compactMap { Network($0) })
    private var passwordFile: String?
    package var password: [UInt8]?

    package init() {}

    package var endpoints: [(dialect: Dialect, endpoint: SocketEndpoint)] {
        zip(Dialect.allCases, [rspamd, spamd, milter]).flatMap { dialect, list in list.map { (dialect, $0) } }
    }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        let table = SettingTable<Self> {
            Setting(
                "rspamd", list: \.rspamd, .endpoint(), "for rspamc and HTTP clients",
                .example("[127.0.0.1:11333, 127.0.0.1:11334]"), .needsRestart)
            Setting(
                "spamd", list: \.spamd, .endpoint(), "for spamc and Exim", .example("[127.0.0.1:783]"),
                .needsRestart)
            Setting(
                "milter", list: \.milter, .endpoint(), "for Postfix and Sendmail",
                .example("[127.0.0.1:11332]"), .needsRestart)
            Setting(
                "clients", list: \.clients, .network(ifAll: "anybody can teach the filter"),
                "networks that may connect")
            Setting(
                "password-file", optional: \.passwordFile, .file(isSecret: true),
                "With it, only rspamd clients that send this password may teach the filter; mode 0600.",
                .example("secrets/learn"))
            Setting<Self>(step: { section, serve in
                guard let path = serve.passwordFile else { return }
                let text = section.paths.files.read(path, 4096).map(FileText.unwrapped) ?? []
                serve.password = Array(text.prefix { $0 != 0x0D && $0 != 0x0A })
                if serve.password == [] {
                    section.error("password-file", "cannot be read, or its first line is empty")
                }
            })
        }
        return SettingTable<FilterConfiguration> {
            Setting(
                "serve", section: \.serve, table,
                "Let other mail servers use this filter; see runbooks/neighbours.md.", .perNode)
            Setting<FilterConfiguration>(step: { section, filter in
                guard filter.mode == .off, !filter.serve.endpoints.isEmpty else { return }
                section.error("serve", "needs the filter; set `filter.mode` to `on` or `watch`")
            })
        }
    }
}

extension MilterSettings {
    /// After the listeners, whose names it checks.
    static var section: Setting<Configuration> {
        Setting(
            custom: "milters",
            "Milters such as opendkim, in the order in which they run; see runbooks/neighbours.md.",
            .example(), .shownBefore("dns"),
            showing: [ExampleEntry("opendkim", children: settings.entries(defaults: Self(name: "")))]
        ) { top, name, configuration in
            let table = top.section(name)
            let names = table.keys(.shortName).map { (name: $0.name, place: table.place(of: $0.name)) }
            for (name, _) in names.sorted(by: {
                ($0.place.line, $0.place.column) < ($1.place.line, $1.place.column)
            }) {
                var milter = Self(name: name)
                let section = table.section(name)
                settings.read(section, into: &milter)
                for listener in milter.listeners
                where !configuration.listeners.contains(where: { $0.name == listener }) {
                    section.error("listeners", "names `\(listener)`, which is not the name of a listener")
                }
                configuration.milters.append(milter)
            }
        }
    }

    private static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "address", optional: \.address, .neighbour, "a socket path or host:port",
                .required("give the path of its socket, or host:port"), .example("inet:127.0.0.1:8891"))
            Setting("directions", list: \.directions, .choice, "the mail that it gets")
            Setting("listeners", list: \.listeners, .shortName, "empty means all")
            Setting(
                "timeout", \.timeout, .duration(from: "100ms", to: "2m"),
                "for connecting and for each SMTP command")
            Setting(
                "message-timeout", \.messageTimeout, .duration(from: "100ms", to: "8m"),
                "for header and body together")
            Setting("on-failure", \.onFailure, .choice, "tempfail, accept, hold or reject")
        }
    }
}

extension SettingKind where Value == NeighbourAddress {
    static var neighbour: SettingKind {
        SettingKind("the absolute path of a socket, `host:port`, `inet:host:port` or `unix:/path`") {
            NeighbourAddress($0)
        }
    }
}
