import ArgumentParser
import SenderPolicy

/// `chappe block …`
struct BlockCommand: SenderEntryCommand {
    static let kind = SenderEntry.Kind.block
    static let configuration = CommandConfiguration(
        commandName: "block", abstract: "Refuse incoming mail from sender addresses or domains on all nodes.",
        discussion: """
            An entry matches the From header or the envelope sender. To block an IP address or an account, \
            use `chappe host block`. Entries need `filter.mode: on`.
            """,
        subcommands: entryCommands)
}
