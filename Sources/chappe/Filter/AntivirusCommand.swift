import ArgumentParser

struct AntivirusCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "av")
}
