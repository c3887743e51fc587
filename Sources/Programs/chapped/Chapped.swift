import ArgumentParser
import Dispatch
import FileInspection
import Glibc
import HostSystem
import RelayNode
import Synchronization

/// The daemon.
///
/// It is not an `AsyncParsableCommand`. With an `async` main, the main thread ends through pthread_exit and
/// stays as a zombie that setuid does not reach, so it would keep root's user id.
@main
struct Chapped: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chapped", abstract: "Run a node of the Chappe mail relay.", version: NodeVersion.text)

    @Option(help: "Path of the configuration file.")
    var config = "/etc/chappe/chappe.yaml"

    static func main() {
        InspectionWorker.runIfRequested()
        Signals.ignoreRequests()
        main(nil)
    }

    func run() throws {
        do {
            let (node, sockets) = try RelayNode.open(path: config)
            let signals = try Signals([
                SIGTERM: { node.stop() },
                SIGINT: { node.stop() },
                SIGHUP: { _ = node.reload(by: "signal") },
                SIGUSR1: { node.reopenEvents() },
            ])
            defer { withExtendedLifetime(signals) {} }
            // The event file may have been moved away while SIGUSR1 was still ignored.
            node.reopenEvents()
            try waitHere { () async throws(NodeError) in try await node.run(sockets) }
        } catch {
            NodeLog.say("error: \(error)")
            throw ExitCode(error.exit.rawValue)
        }
    }

    /// Runs `work` in a task and blocks the main thread until it ends.
    private func waitHere(
        for work: @escaping @Sendable () async throws(NodeError) -> Void
    ) throws(NodeError) {
        let failure = Mutex<NodeError?>(nil)
        let isOver = DispatchSemaphore(value: 0)
        Task {
            do throws(NodeError) { try await work() } catch { failure.withLock { $0 = error } }
            isOver.signal()
        }
        isOver.wait()
        if let failure = failure.withLock({ $0 }) { throw failure }
    }
}
