import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe queue raw ID`
struct QueueRawCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "raw", abstract: "Print a message as it is stored.",
        discussion: "Only root may run this command. Each use is recorded in the event log.")

    @OptionGroup var node: NodeOptions
    @Argument(help: "Full queue id of the message.") var id: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        screen.put(try client.octets(Routes.queueRaw, MessageID.checked(id)))
        return .ok
    }
}
