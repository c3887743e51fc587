import ArgumentParser

struct BlockCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "block")
}
