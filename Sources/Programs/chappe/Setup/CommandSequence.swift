import ChildProcesses
import Glibc

/// Commands that `chappe setup` and `chappe join` run in place of the operator. Their output goes to standard error.
struct CommandSequence {
    let commands: [[String]]

    static let startingService = Self(commands: [["systemctl", "enable", "--now", "chappe"]])

    /// A node that already runs has an earlier file, so it is restarted.
    static func creatingCluster(at address: String) -> Self {
        Self(commands: [
            ["systemctl", "enable", "chappe"], ["systemctl", "restart", "chappe"],
            ["chappe", "init", "--address", address], ["chappe", "config", "apply", "--reason", "setup"],
        ])
    }

    var text: String { commands.map { $0.joined(separator: " ") }.joined(separator: " && ") }

    /// Stops at the first failure, and names the commands that remain.
    func run() throws {
        for (index, command) in commands.enumerated() {
            guard let cause = Self.failure(of: command) else { continue }
            let rest = Self(commands: Array(commands[index...]))
            throw Complaint("\(command[0]) failed (\(cause)); remove the cause, then run: \(rest.text)")
        }
    }

    private static func failure(of command: [String]) -> String? {
        guard let path = ChildProcess.find(command[0]) else { return "it is not installed" }
        do {
            let ending = try ChildProcess(
                [path] + command.dropFirst(), environment: nil, output: STDERR_FILENO
            ).wait()
            return ending == .exit(code: 0) ? nil : ending.description
        } catch { return error.description }
    }
}
