package import FilterValues
package import VirusProtocols

package struct VirusConfiguration: Sendable, Equatable {
    package var scanning = VirusSettings()
    package init() {}

    package var findingKinds: [FindingKind] { scanning.findingKinds }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {
            Setting(
                "viruses", section: \.viruses.scanning, VirusSettings.settings,
                "Virus scanners: clamd and ICAP servers. See runbooks/filter-viruses.md.")
        }
    }
}

extension VirusSettings {
    fileprivate static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting(
                "check-interval", \.checkInterval, .duration(from: "1s", to: "10m"),
                "time between health checks")
            Setting<Self>(
                custom: "engines", "Every engine scans every message. Without an engine, no mail is scanned.",
                .example(),
                showing: [
                    ExampleEntry("clamav", children: Engine.settings.entries(defaults: Engine(name: "")))
                ]
            ) { section, name, viruses in
                let table = section.section(name)
                for (name, _) in table.keys(.shortName) {
                    var engine = Engine(name: name)
                    Engine.settings.read(table.section(name), into: &engine)
                    viruses.engines.append(engine)
                }
            }
            Setting<Self>(
                custom: "signatures",
                """
                The class of signatures whose names begin with the given text: malware, phishing, spam, unwanted, \
                heuristic or encrypted. Only malware is a virus; the others add points. Default: derived from the name.
                """, .example(), showing: [ExampleEntry("Sanesecurity.Foxhole", value: "malware")]
            ) { section, name, viruses in
                let table = section.section(name)
                for (prefix, _) in table.keys(SettingKind<String>.text) {
                    viruses.signatures[prefix] = table.value(prefix, SettingKind<SignatureClass>.choice)
                }
            }
            Setting(
                "update", section: \.update, Update.settings,
                "If `directory` is set, one member downloads ClamAV's database and the others copy it.")
        }
    }
}

extension VirusSettings.Engine {
    fileprivate static var settings: SettingTable<Self> {
        let forms = "the path of clamd's socket, clamd's `host:port`, or `icap://host:port/service`"
        let server = SettingKind<ScannerAddress>(forms) { ScannerAddress($0) }.warning { address in
            guard ["/virus_scan", "/srv_clamav"].contains(where: { address.description.hasSuffix($0) }) else {
                return nil
            }
            return "with this service, c-icap passes large mail without a scan; use its service `avscan`"
        }
        let action = SettingKind<FilterAction>.words([
            "tempfail": .tempfail, "accept": .accept, "hold": .hold,
        ])
        let lastAction = SettingKind<FilterAction>.words(["accept": .accept, "hold": .hold])
        let age = SettingKind<Duration>.duration(from: "1s", to: "3650d").or("never")
        let version = SettingKind<String>.text.limited("a version such as 1.4") {
            $0.split(separator: ".").allSatisfy { UInt($0) != nil }
        }
        return SettingTable<Self> {
            Setting(
                "servers", list: \.servers, server,
                "\(forms); several servers share the load", .example("[/run/clamav/clamd.ctl]"))
            Setting<Self>(step: { section, engine in
                if engine.servers.isEmpty { section.error("servers", "has no server: give \(forms)") }
            })
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("connections", \.connections, .count(1...64), "concurrent scans per server")
            Setting("timeout", \.timeout, .duration(from: "1s", to: "5m"), "time for one scan on one server")
            Setting(
                "on-failure", \.onFailure, action, "if no server gives a result: tempfail, accept or hold")
            Setting(
                "attempts", \.attempts, .count(1...100),
                "if the scan of one message times out or fails this often, `after-attempts` replaces tempfail"
            )
            Setting("after-attempts", \.afterAttempts, lastAction, "accept or hold")
            Setting(
                "max-size", \.sizeOctetsLargest, .size(from: "1KiB", to: "2GiB"),
                "of a larger message, each file is scanned alone; at most clamd's StreamMaxLength")
            Setting(
                "on-too-large", \.onTooLarge, lastAction.or("auto"),
                "if a size limit ends a scan: accept or hold; auto holds only for a file over max-size, except media"
            )
            Setting("stale-after", \.staleAfter, age, "age at which the database is stale, or `never`")
            Setting(
                "on-stale", \.onStale, action, "if a stale database finds no virus: tempfail, accept or hold")
            Setting(
                "upgrade-after", \.upgradeAfter, age, "warn if the scanner's version stays the same this long"
            )
            Setting("minimum-version", \.minimumVersion, version, "warn if clamd is older")
        }
    }
}

extension VirusSettings.Update {
    fileprivate static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "directory", optional: \.directory, .path,
                "clamd's DatabaseDirectory; the node must be able to write to it",
                .example("/var/lib/clamav"), .perNode)
            Setting("command", \.command, .text, "runs in that directory, with /bin/sh", .perNode)
            Setting(
                "interval", \.interval, SettingKind<Duration>.duration(from: "1h", to: "7d").or("never"),
                "time between downloads; with `never`, run `chappe av update`")
            Setting("timeout", \.timeout, .duration(from: "1s", to: "20m"), "time for one download or copy")
        }
    }
}
