import ArgumentParser
import Cryptography
import Dispatch
import FileInspection
import Glibc
import HostSystem
import NodeConfiguration
import RelayNode
import SmallFiles
import Synchronization

/// The daemon.
///
/// It is not an `AsyncParsableCommand`. With an `async` main, the main thread ends through pthread_exit and
/// stays as a zombie that setuid does not reach, so it would keep root's user id.
@main
struct Chapped: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chapped", abstract: "Run a node of the Chappe mail relay.", version: NodeVersion.text)

    @Option(
        help: "Path of the configuration file. With `none`, the node gets its configuration by `chappe join`."
    )
    var config = "/etc/chappe/chappe.yaml"

    @Option(
        name: .customLong("set"),
        help: ArgumentHelp(
            "Override a setting, such as data-directory=/srv/chappe. May be repeated.",
            valueName: "name=value"))
    var options: [String] = []

    static func main() {
        InspectionWorker.runIfRequested()
        Heap.prepare()
        OpenSSLLifetime.extendPastExit()
        Signals.ignoreRequests()
        RelayNode.sizeSharedThreads()
        main(nil)
    }

    func run() throws {
        let source = ConfigurationSource(path: config == "none" ? nil : config, options: options)
        do {
            let (node, sockets) = try RelayNode.open(source)
            let signals = try Signals([
                SIGTERM: { node.stopForGood() },
                // systemd sends it for a restart. Version 0.2.0 would not stop in order at SIGUSR2.
                SIGINT: { getenv("NOTIFY_SOCKET") == nil ? node.stopForGood() : node.restart(by: "systemd") },
                SIGHUP: { _ = node.reload(by: "signal") },
                SIGUSR1: { node.reopenEvents() },
                SIGUSR2: {
                    if let why = node.restartIfSafe(by: "a signal") {
                        NodeLog.say("error: no restart: \(why)")
                    }
                },
            ])
            defer { withExtendedLifetime(signals) {} }
            // The event file may have been moved away while SIGUSR1 was still ignored.
            node.reopenEvents()
            try waitHere { () async throws(NodeError) in try await node.run(sockets) }
        } catch {
            NodeLog.say(error.exit == .restart ? "\(error)" : "error: \(error)")
            // A node that has not started with a new shared configuration goes back to the previous one.
            guard error.exit == .restart || RelayNode.fallBack(source, because: error) else {
                InheritedSockets.giveUp()
                throw ExitCode(error.exit.rawValue)
            }
            restart()
            throw ExitCode(NodeError.Exit.restart.rawValue)
        }
    }

    /// Returns under systemd, which starts the node again itself.
    private func restart() {
        guard getenv("NOTIFY_SOCKET") == nil else { return }
        // A library may have left a descriptor open, such as that of the store's lock.
        for name in (try? Folder("/proc/self/fd").names()) ?? [] {
            if let descriptor = Int32(name), descriptor > 2 { _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC) }
        }
        for descriptor in InheritedSockets.passed { _ = fcntl(descriptor, F_SETFD, 0) }
        // `execv` ends the handlers, but what is ignored stays so.
        Signals.ignoreRequests()
        // An upgrade may have switched a symbolic link.
        if CommandLine.arguments[0].contains("/") { execv(CommandLine.arguments[0], CommandLine.unsafeArgv) }
        // By its own path, the program keeps its name in `ps`.
        var path = [CChar](repeating: 0, count: Int(PATH_MAX))
        if case let count = readlink("/proc/self/exe", &path, path.count - 1), count > 0 {
            // proc(5): an upgrade that has replaced the file adds this mark.
            let name = String(decoding: path[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
            execv(name.hasSuffix(" (deleted)") ? String(name.dropLast(10)) : name, CommandLine.unsafeArgv)
        }
        execv("/proc/self/exe", CommandLine.unsafeArgv)
    }

    /// Runs `work` in a task and blocks the main thread until it ends. Meanwhile that thread returns unused memory.
    private func waitHere(
        for work: @escaping @Sendable () async throws(NodeError) -> Void
    ) throws(NodeError) {
        let failure = Mutex<NodeError?>(nil)
        let isOver = DispatchSemaphore(value: 0)
        Task {
            do throws(NodeError) { try await work() } catch { failure.withLock { $0 = error } }
            isOver.signal()
        }
        var heap = Heap()
        while isOver.wait(timeout: .now() + 1) == .timedOut { heap.returnUnusedMemory() }
        if let failure = failure.withLock({ $0 }) { throw failure }
    }
}
