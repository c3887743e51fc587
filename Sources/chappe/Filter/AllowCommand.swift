import ArgumentParser

struct AllowCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "allow")
}
