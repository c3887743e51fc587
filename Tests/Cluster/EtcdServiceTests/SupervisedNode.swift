import AdminProtocol
import ClusterInterface
import FoundationEssentials
import Glibc
import MailValues
import Pacing
import SmallFiles
import Synchronization
import TestSupport
import Testing
import Threads

@testable import EtcdService

/// A member whose supervisor runs a round only when the test asks for one. Its clock stands still.
final class SupervisedNode {
    struct TimedOut: Error { let what: String }

    private final class Shared: Sendable {
        let isConfirmed = Atomic(true)
        let log = Mutex<[String]>([])
    }

    /// A program that runs and never answers.
    static let silent = "exec sleep 600"

    let service: EtcdService
    let clock: ManualClock
    private let id: NodeID
    private let path = "/tmp/chappe-test-\(UUID())"
    private let shared = Shared()
    private var supervisor: EtcdSupervisor

    /// - Parameter script: The shell commands that the supervisor runs as etcd.
    init(
        _ index: Int = 0, of cluster: FakeCluster = FakeCluster(), script: String = #"exec etcd "$@""#
    ) throws {
        let (access, clock, shared) = (cluster[index], cluster.clock, shared)
        // With a loopback address of its own, the node needs no search for free ports.
        let address = try #require(
            IPAddress("127." + (0..<3).map { _ in "\(Int.random(in: 1...254))" }.joined(separator: ".")))
        let membership = EtcdService.Membership(
            cluster: "test", node: access.ownMember.id, address: address,
            members: Set(access.members.map(\.id)))
        var seams = EtcdService.Seams(cluster: access, now: { clock.now }, wallTime: { clock.wallTime })
        seams.membership = { membership }
        seams.isConfirmed = { shared.isConfirmed.load(ordering: .acquiring) }
        seams.log = { state, detail in shared.log.withLock { $0.append("\(state) \(detail ?? "")") } }
        var settings = EtcdSettings()
        settings.program = path + "/program"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        // The script replaces itself with the program, so `pid` names that.
        try SmallFile(settings.program).create(
            with: Array(
                "#!/bin/sh\n[ $1 = --version ] && exec etcd $1\necho $$ >\(path)/pid\n\(script)\n".utf8))
        chmod(settings.program, 0o700)
        service = EtcdService(settings, kind: .etcd, dataDirectory: path, clusterPort: 11_700, seams)
        service.state.withLock { $0.hasAsked = true }
        (self.clock, id, supervisor) = (clock, membership.node, EtcdSupervisor(service))
    }

    deinit {
        supervisor.stop()
        try? FileManager.default.removeItem(atPath: path)
    }

    /// The service of this node's next process, before it runs.
    var restarted: EtcdService {
        EtcdService(service.settings, kind: .etcd, dataDirectory: path, clusterPort: 11_700, service.seams)
    }

    var role: CoordinatorRole? { service.current?.card.role }
    var problem: String { service.state.withLock { $0.problem?.text } ?? "" }
    var hasData: Bool { service.folder.hasData(of: service.current?.book.generation ?? 0) }
    var failures: [String] { log.filter { $0.hasPrefix("etcd-failed") } }
    var log: [String] { shared.log.withLock { $0 } }

    /// The members that this node's etcd lists. On a busy machine a request can time out, so it asks again.
    var members: [EtcdMember] {
        get throws {
            var members: [EtcdMember]?
            try Self.wait(until: "etcd lists its members") {
                members = try? EtcdAPI(service.folder).members(at: service.current?.card.clientURL ?? "")
                return members != nil
            }
            return members ?? []
        }
    }

    func setConfirmed(_ isConfirmed: Bool) { shared.isConfirmed.store(isConfirmed, ordering: .releasing) }

    func found(after wait: Duration = .zero) throws {
        try service.change { $0.found(after: wait, wallTime: clock.wallTime, salt: 1) }
    }

    func sendCard(to other: SupervisedNode) throws {
        guard let card = service.current?.card else { return }
        try other.service.change { $0.take(card, from: id.hex) }
    }

    /// Runs a round, and returns whether it has started the program.
    @discardableResult
    func round() -> Bool {
        // Each start creates the log. A running program keeps the deleted file.
        unlink(service.folder.logFile)
        _ = supervisor.round()
        return access(service.folder.logFile, F_OK) == 0
    }

    /// Runs rounds on this node and the others, which exchange their cards, until the condition holds.
    func run(with others: SupervisedNode..., until what: String, _ condition: () throws -> Bool) throws {
        let nodes = [self] + others
        try Self.wait(until: "\(what): \(nodes.map(\.problem))") {
            for node in nodes {
                for other in nodes where other !== node { try other.sendCard(to: node) }
                node.round()
            }
            return try condition()
        }
    }

    /// The id of the process that was started last. Call it once for each start.
    func takeProcess() throws -> pid_t {
        var process: pid_t?
        try Self.wait(until: "the program runs") {
            let line = (try? SmallFile(path + "/pid").read(limitOctets: 32)) ?? []
            process = pid_t(String(decoding: line.dropLast(), as: UTF8.self))
            return process != nil
        }
        unlink(path + "/pid")
        return try #require(process)
    }

    static func wait(until what: @autoclosure () -> String, _ condition: () throws -> Bool) throws {
        let deadline = ContinuousClock.now + .seconds(120)
        while try !condition() {
            guard .now < deadline else { throw TimedOut(what: what()) }
            WorkerThread.nap(.milliseconds(50))
        }
    }
}

/// A supervisor blocks, and its etcd is killed when its thread ends.
func onOwnThread(_ body: @escaping @Sendable () throws -> Void) async throws {
    try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
        WorkerThread(name: "test") { continuation.resume(with: Result { try body() }) }.letGo()
    }
}
