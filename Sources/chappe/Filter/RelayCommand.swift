import ArgumentParser

struct RelayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "relay")
}
