import AdminClient
import AdminProtocol
import ArgumentParser
import Glibc

/// How a command ended, as scripts see it.
enum Outcome: Int32 {
    case ok = 0
    /// Degraded, or not everything was done.
    case partial = 1
    /// Critical, or a safety check said no.
    case refused = 2
    case unreachable = 3
    /// There is no such message, host or account.
    case notFound = 4
    /// The node made a mistake.
    case internalError = 5
    case usage = 64

    /// What the shell gets. Without `isDetailed` 1 also stands for 4 and 5, as scripts of the first release expect.
    func exitCode(isDetailed: Bool) -> Int32 {
        switch self {
        case .notFound, .internalError: isDetailed ? rawValue : Outcome.partial.rawValue
        case .ok, .partial, .refused, .unreachable, .usage: rawValue
        }
    }
}

/// A command that ends with an outcome and writes on a screen; tests give it a screen of their own.
protocol ScreenCommand: ParsableCommand {
    /// Whether the shell gets exit codes of their own for "not found" and for a mistake of the node.
    var hasDetailedExitCodes: Bool { get }
    func perform(on screen: Screen) throws -> Outcome
}

extension ScreenCommand {
    func run() throws {
        let outcome = Complaint.caught(on: .standard) { try perform(on: .standard) }
        guard outcome == .ok else {
            throw ExitCode(outcome.exitCode(isDetailed: hasDetailedExitCodes))
        }
    }

    var hasDetailedExitCodes: Bool { getenv("CHAPPE_EXIT_CODES").map { String(cString: $0) } == "detailed" }
}

/// A command that asks a running node.
protocol NodeCommand: ScreenCommand {
    var node: NodeOptions { get }
    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome
}

extension NodeCommand {
    func perform(on screen: Screen) throws -> Outcome { try perform(with: node.client, on: screen) }

    var hasDetailedExitCodes: Bool {
        node.detailedExitCodes || getenv("CHAPPE_EXIT_CODES").map { String(cString: $0) } == "detailed"
    }
}

/// Where the node is.
struct NodeOptions: ParsableArguments {
    @Option(name: .long, help: "The node's admin socket; also CHAPPE_SOCKET.")
    var socket: String?

    @Flag(
        name: .long,
        help: "Exit with 4 if something is not found and with 5 for an error of the node, instead of 1.")
    var detailedExitCodes = false

    var client: AdminClient { .standard(path: path) }

    private var path: String {
        if let socket { return socket }
        if let named = getenv("CHAPPE_SOCKET"), named.pointee != 0 { return String(cString: named) }
        return AdminAPI.socketPath
    }
}
