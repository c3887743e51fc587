package import FileInspection
package import FilterValues

package struct FileConfiguration: Sendable, Equatable {
    package var checks = FileSettings()
    package init() {}

    package var findingKinds: [FindingKind] { checks.findingKinds }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {
            Setting(
                "files", section: \.files.checks, FileSettings.settings,
                "Checks on attachments, also inside archives. runbooks/filter-files.md lists the types that count as programs."
            )
        }
    }
}

extension FileSettings {
    fileprivate static var settings: SettingTable<Self> {
        let type = SettingKind<String>("one file extension, such as exe") { text in
            let ending = text.drop { $0 == "*" || $0 == "." }.lowercased()
            return !ending.isEmpty && ending.allSatisfy { $0.isLetter || $0.isNumber || "-_".contains($0) }
                ? ending : nil
        }
        let onFailure = SettingKind<FilterAction>.words([
            "accept": .accept, "tempfail": .tempfail, "hold": .hold,
        ])
        let onIncomplete = SettingKind<FilterAction>.words(["accept": .accept, "hold": .hold])
        return SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("blocked-types", list: \.blockedTypes, type, "further extensions that count as programs")
            Setting("allowed-types", list: \.allowedTypes, type, "extensions that do not count as programs")
            Setting(
                "qr-codes", \.qrCodes, .choice, "read QR codes as links in this mail: incoming, all or off")
            Setting(
                "processes", optional: \.processes, .count(1...64),
                "confined processes that open archives and documents; default: half of the CPUs, at least 2",
                .example("4"))
            Setting(
                "timeout", \.timeout, .duration(from: "1s", to: "1m"), "time for all attachments of a message"
            )
            Setting(
                "on-failure", \.onFailure, onFailure, "after a crash or timeout: accept, tempfail or hold")
            Setting(
                "on-incomplete", \.onIncomplete, onIncomplete,
                "if a file is encrypted, damaged or over a limit: accept or hold")
        }
    }
}
