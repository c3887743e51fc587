import AdminProtocol
import ArgumentParser

/// `chappe queue bounce`
struct QueueBounceCommand: QueueChangeCommand {
    static let configuration = CommandConfiguration(
        commandName: "bounce",
        abstract: "Return messages to their senders as undeliverable. This cannot be undone.")
    static let action = QueueAction.bounce
    static let usualReason: String? = nil

    @OptionGroup var node: NodeOptions
    @OptionGroup var change: ChangeOptions
}
