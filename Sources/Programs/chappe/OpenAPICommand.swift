import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe openapi`
struct OpenAPICommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "openapi", abstract: "Print the OpenAPI document of the node's admin API.")

    @OptionGroup var node: NodeOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        screen.put(try client.octets(Routes.openAPI) + [0x0A])
        return .ok
    }
}
