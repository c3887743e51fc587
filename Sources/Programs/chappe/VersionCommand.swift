import AdminClient
import AdminProtocol
import ArgumentParser
import HostSystem

/// `chappe version`
struct VersionCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the versions of this command and of the node.",
        discussion: "Exits 3 if the node does not answer.")

    @OptionGroup var node: NodeOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        screen.say("chappe \(NodeVersion.text)")
        let answer = try client.get(Routes.version)
        screen.say("node   \(answer.version) (\(answer.hostname))")
        return .ok
    }
}

/// `chappe metrics`: also works if no metrics listener is configured.
struct MetricsCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "metrics", abstract: "Print the node's metrics in Prometheus format.")

    @OptionGroup var node: NodeOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        screen.put(try client.octets(Routes.metrics))
        return .ok
    }
}
