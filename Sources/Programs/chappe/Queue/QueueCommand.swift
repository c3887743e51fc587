import ArgumentParser

/// `chappe queue …`
struct QueueCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "queue",
        abstract: "List queued messages, and retry, hold, release, bounce or delete them.",
        subcommands: [
            QueueListCommand.self, QueueSummaryCommand.self, QueueShowCommand.self, QueueRawCommand.self,
            QueueHoldCommand.self, QueueReleaseCommand.self, QueueRetryCommand.self, QueueBounceCommand.self,
            QueueDeleteCommand.self, QueueSortCommand.self,
        ])
}
