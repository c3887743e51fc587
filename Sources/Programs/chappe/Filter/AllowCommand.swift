import ArgumentParser
import SenderPolicy

/// `chappe allow …`
struct AllowCommand: SenderEntryCommand {
    static let kind = SenderEntry.Kind.allow
    static let configuration = CommandConfiguration(
        commandName: "allow", abstract: "Exempt senders from spam scoring on all nodes.",
        discussion: """
            An entry applies only if SPF or DKIM passes for the domain in From, or, with --network, only to \
            mail from that network. It never overrides a hard \
            reason, such as a virus, an attached program or a forgery of your own domain. Entries need `filter.mode: on`.
            """,
        subcommands: entryCommands)
}
