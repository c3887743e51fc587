import ArgumentParser
import HostSystem
import MailValues
import QueueStorage

/// `chappe store repair DIR`
struct StoreRepairCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "repair",
        abstract: "Copy everything that is readable in a damaged store to a new one, and list what is lost.",
        discussion: """
            Stop the node first. The damaged store is moved aside unchanged, and the new one replaces it. \
            The node then starts with all messages held.
            """)

    @Argument(help: "The store's directory.") var directory = "/var/lib/chappe/queue"
    @Option(
        help:
            "Write the repaired store to this new directory, for example on another disk. The damaged store stays in place: replace it with the new one before you start the node."
    ) var into: String?
    @Flag(name: .long, help: "List all lost messages and all damage, not only the first 20.") var ids = false
    @Flag(
        name: [.customShort("y"), .long],
        help: "Repair without asking for confirmation. Required if there is no terminal.") var yes = false

    func perform(on screen: Screen) throws -> Outcome {
        let question = "Copy all readable messages in \(directory) to a new store and hold them?"
        guard yes || screen.confirms(question) else {
            throw Complaint("nothing was changed: to confirm, add --yes", .refused)
        }
        Privileges.raiseDescriptorLimit()
        let report: RepairReport
        let progressLine = ProgressLine(on: screen)
        do {
            defer { progressLine.clear() }
            report = try RocksQueue.repair(
                directory: directory, into: into, options: .forTools, now: WallClock.now()
            ) {
                progressLine.show("\(Wording.count($0, "message")) …")
            }
        }
        for line in Self.lines(report, wide: ids) { screen.say(Table.harmless(line)) }
        return report.isComplete ? .ok : .partial
    }

    /// Maximum length of each list without --ids.
    private static let linesShown = 20

    static func lines(_ report: RepairReport, wide: Bool) -> [String] {
        var lines = [
            "\(Wording.count(report.messages, "message")) can be read; the node will start with all of them held"
        ]
        lines += shown(report.damages.map { "damaged: \($0)" }, wide: wide)
        if report.isComplete {
            lines.append("no message is known to be lost")
        } else if !report.gone.isEmpty {
            let verb = report.gone.count == 1 ? "is" : "are"
            lines.append("\(Wording.count(report.gone.count, "message")) \(verb) lost:")
            lines += shown(report.gone.map { "  \($0.id)  \($0.reason)" }, wide: wide)
        }
        let lost = report.unreadableOctets + report.missingLogOctets
        if lost > 0 {
            lines.append(
                "\(Wording.octets(lost)) of the log cannot be read or are missing: more messages may be lost"
            )
        }
        if !report.unreadableTables.isEmpty {
            let tables = Wording.count(report.unreadableTables.count, "table")
            lines.append("\(tables) cannot be read in full: more messages may be lost")
        }
        if report.lacksState {
            lines.append(
                "suppressions, customers, orders, usage counts, webhook events and filter data (state) may be lost "
                    + "or out of date; see runbooks/store-sick.md")
        }
        if let place = report.damagedStore { lines.append("the damaged store is in \(place)") }
        lines.append(
            "All mail is held. Start the node, and run `chappe queue sort`; see runbooks/restore-backup.md")
        return lines
    }

    private static func shown(_ all: [String], wide: Bool) -> [String] {
        guard !wide, all.count > linesShown else { return all }
        return all.prefix(linesShown) + ["  … \(all.count - linesShown) more: --ids shows all"]
    }
}
