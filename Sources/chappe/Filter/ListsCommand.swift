import ArgumentParser

struct ListsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "lists")
}
