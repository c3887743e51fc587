import ArgumentParser

/// `chappe selftest …`
struct SelftestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "selftest", abstract: "Test a running node.",
        subcommands: [OpenRelayCommand.self])
}
