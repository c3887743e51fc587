import ArgumentParser
import HostSystem
import MailValues
import NodeConfiguration

/// `chappe store restore DIR`
struct StoreRestoreCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a stopped node from a backup: its store, keys and configuration.",
        discussion: """
            Nothing is deleted. The present data moves to before-restore-TIME in the data directory, and its mail stays \
            queued. Configuration files are restored only where the machine has none. For a whole cluster, stop all \
            members first, and run the command on each. See runbooks/restore-backup.md.
            """)

    @Argument(help: "A directory from `chappe store backup`, or a copy of a data directory.") var directory:
        String
    @Option(
        help:
            "The node's configuration file, or `none`. Default: the path in the backup, or /etc/chappe/chappe.yaml."
    )
    var config: String?
    @Option(
        name: .customLong("set"),
        help: ArgumentHelp(
            "An option that chapped gets, such as data-directory=/srv/chappe.", valueName: "name=value"))
    var options: [String] = []
    @Flag(
        name: [.customShort("y"), .long],
        help: "Do not ask before replacing a store, or creating files outside the directory of --config.")
    var yes = false

    func perform(on screen: Screen) throws -> Outcome {
        let backup = AbsolutePath.of(directory)
        let contents: NodeBackup?
        do { contents = try NodeBackup.verified(in: backup) } catch {
            throw Complaint("nothing was changed, because the backup cannot be used: \(error)")
        }
        let named = config ?? contents.map { $0.ownFile ?? "none" } ?? "/etc/chappe/chappe.yaml"
        let files = ConfigurationRestore(
            backup: backup, contents: contents, ownFile: named == "none" ? nil : AbsolutePath.of(named))
        let inherited = config == nil || config == contents?.ownFile ?? "none" ? contents?.options ?? [] : []
        let ground = try ConfigurationSource(
            path: files.ownFile, options: inherited + options, readingFrom: files.savedOwnFile
        ).ground()
        let data = try DataRestore(backup: backup, ground: ground, screen: screen)
        // The node's user has written the backup, so it must not choose where root creates files.
        let expected = Configuration.directory(of: AbsolutePath.of(config ?? "/etc/chappe/")) + "/"
        let elsewhere = files.targets.filter { !$0.hasPrefix(expected) }
        let plan =
            (data.hasStore ? ["replace the store in \(ground.dataDirectory)"] : [])
            + (elsewhere.isEmpty ? [] : ["create " + elsewhere.joined(separator: ", ")])
        if !plan.isEmpty, !yes {
            try screen.requireConfirmation(to: Table.harmless(plan.joined(separator: " and ")))
        }
        // Each table of both stores needs a descriptor.
        Privileges.raiseDescriptorLimit()
        var report = try data.run()
        files.run(owner: data.owner, &report)
        for line in report.lines { screen.say(Table.harmless(line)) }
        for problem in report.problems { screen.warn(Table.harmless("chappe: \(problem)")) }
        screen.say(
            "Start the node, then run `chappe doctor`. Mail that may have been delivered since the backup is held, here or on other members."
        )
        return report.problems.isEmpty ? .ok : .partial
    }
}

struct RestoreReport {
    var lines: [String] = []
    /// What is left for the operator to do.
    var problems: [String] = []
}
