import ArgumentParser
import NodeConfiguration

/// `chappe config example`: needs no running node.
struct ConfigExampleCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "example", abstract: "Print an example configuration that explains every setting.",
        discussion: """
            Use it to start a new configuration, or compare it with yours after an upgrade to find new settings.
            """)

    func perform(on screen: Screen) throws -> Outcome {
        screen.put(Array(ExampleFile.text.utf8))
        return .ok
    }
}
