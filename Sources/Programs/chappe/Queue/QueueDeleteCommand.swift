import AdminProtocol
import ArgumentParser

/// `chappe queue delete`
struct QueueDeleteCommand: QueueChangeCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete messages without telling the sender. This cannot be undone.")
    static let action = QueueAction.delete
    static let usualReason: String? = nil

    @OptionGroup var node: NodeOptions
    @OptionGroup var change: ChangeOptions
}
