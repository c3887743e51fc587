import AdminProtocol
import ArgumentParser

/// `chappe queue release`
struct QueueReleaseCommand: QueueChangeCommand {
    static let configuration = CommandConfiguration(
        commandName: "release", abstract: "Release held messages.",
        discussion: """
            A message can be held for several reasons, such as by an operator and by a campaign. Each call \
            removes the oldest hold, and a campaign's hold last. The message is sent when no hold is left.
            """)
    static let action = QueueAction.release
    static let usualReason: String? = "released by an operator"

    @OptionGroup var node: NodeOptions
    @OptionGroup var change: ChangeOptions
}
