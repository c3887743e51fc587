import EventRecording

/// Where the node writes its event log, and how many events may wait.
package struct EventConfiguration: Sendable, Equatable {
    package var file: String? = "/var/log/chappe/events.jsonl"
    package var waitingOctets: Int?
    package var webhookEventsMost = 1_000_000
    package init() {}

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting(
                "file", \.file, SettingKind<String>.pathOrNone, "file with one JSON object per line, or none",
                .perNode)
            Setting(
                "waiting", optional: \.waitingOctets, .size(from: "64KiB", to: "1GiB"),
                default: EventFile.Settings(path: "").waitingOctets,
                "buffer for unwritten events; if it is full, events are dropped and counted")
            Setting(
                "webhook-backlog", \.webhookEventsMost, .count(100...100_000_000),
                "events that may wait on disk for one webhook; beyond it, the oldest are dropped")
        }
    }
}
