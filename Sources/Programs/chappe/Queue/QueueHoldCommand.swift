import AdminProtocol
import ArgumentParser

/// `chappe queue hold`
struct QueueHoldCommand: QueueChangeCommand {
    static let configuration = CommandConfiguration(
        commandName: "hold", abstract: "Hold queued messages until they are released. Later mail is not held."
    )
    static let action = QueueAction.hold
    static let usualReason: String? = nil

    @OptionGroup var node: NodeOptions
    @OptionGroup var change: ChangeOptions
}
