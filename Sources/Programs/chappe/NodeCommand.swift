import AdminClient
import AdminProtocol
import ArgumentParser
import Glibc

/// How a command ended, as scripts see it.
enum Outcome: Int32 {
    case ok = 0
    /// Degraded, or not everything was done.
    case partial = 1
    /// Critical, or refused by a safety check.
    case refused = 2
    case unreachable = 3
    /// There is no such message, host or account.
    case notFound = 4
    /// The node reported an internal error.
    case internalError = 5
    case usage = 64

    /// The exit code. Unless `isDetailed`, 4 and 5 become 1, as scripts for the first release expect.
    func exitCode(isDetailed: Bool) -> Int32 {
        switch self {
        case .notFound, .internalError: isDetailed ? rawValue : Outcome.partial.rawValue
        case .ok, .partial, .refused, .unreachable, .usage: rawValue
        }
    }
}

/// A command that writes to a `Screen`, which tests replace, and returns an outcome.
protocol ScreenCommand: ParsableCommand {
    /// Whether "not found" and "internal error" have their own exit codes.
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

/// A command that sends requests to a running node.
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

/// Options of all commands that connect to a node.
struct NodeOptions: ParsableArguments {
    @Option(
        name: .long,
        help: "Path of the node's admin socket. Default: CHAPPE_SOCKET, or /run/chappe/admin.sock.")
    var socket: String?

    @Flag(
        name: .long,
        help: "Exit with 4 if something is not found and with 5 for an error of the node, instead of 1.")
    var detailedExitCodes = false

    var client: AdminClient { .standard(path: Self.path(socket)) }

    static func path(_ socket: String?) -> String {
        if let socket { return socket }
        if let named = getenv("CHAPPE_SOCKET"), named.pointee != 0 { return String(cString: named) }
        return AdminAPI.socketPath
    }
}

/// A command that talks to a node and prints its answer as a table or as JSON.
///
/// Each command declares both option groups. A debug build would check a group of groups many times over.
protocol ReportingCommand: NodeCommand {
    var form: OutputOptions { get }
}

extension NodeStatus.Health {
    var outcome: Outcome { self == .ok ? .ok : self == .degraded ? .partial : .refused }
}
