package import AdminProtocol
import ClusterNode
import ClusterViews
import Cryptography
import HostSystem
import MailValues
import NodeConfiguration
import QueueEngine
import QueueStorage
import Telemetry

extension RelayNode {
    /// Opens the queue, with what it knows of a cluster.
    ///
    /// † A copy of another node's store holds what that node delivers. So what a store has queued under another identity than
    /// ours is held, like that of a restored one, until somebody has looked at it.
    static func openStore(
        _ configuration: Configuration, _ sockets: NodeSockets, now: Timestamp
    ) throws(NodeError) -> (RocksQueue, ClusterStore.Content?) {
        let store = try open(configuration, sockets, now: now)
        guard let content = try clusterContent(of: store) else { return (store, nil) }
        // Who it is cannot be found out: the cluster's part says so when it starts.
        let identity = try? ClusterKeys(folder: configuration.dataDirectory).identity().node
        guard let identity, content.isForeign(to: identity) else { return (store, content) }
        let reason = "queued under another node's key: that node may have delivered it"
        guard store.holdAtNextOpening(by: "identity", reason: reason) else {
            throw NodeError("the store was used by another node, and its messages could not be put on hold")
        }
        store.close()
        return (try open(configuration, sockets, now: now), content)
    }

    /// Waits as long as the disk is too full for it, with closed ports. SIGTERM has its usual effect meanwhile: it ends the
    /// process.
    private static func open(
        _ configuration: Configuration, _ sockets: NodeSockets, now: Timestamp
    ) throws(NodeError) -> RocksQueue {
        var wait = DiskSpaceWait()
        let swap = DataSwap(dataDirectory: configuration.dataDirectory)
        while true {
            try swap.requireNone()
            let store: RocksQueue
            do throws(StoreOpenError) {
                store = try RocksQueue.open(
                    directory: configuration.dataDirectory + "/queue",
                    options: NodePlan.store(configuration.queue), now: now)
            } catch {
                guard case .noSpace = error else { throw .part("store", error) }
                if !wait.hasBegun { sockets.rest() }
                wait.go(on: error)
                continue
            }
            // A restore begins its swap before it tries the store's lock, so one of the two always sees the other.
            do { try swap.requireNone() } catch {
                store.close()
                throw error
            }
            if wait.hasBegun { try sockets.resume() }
            wait.end()
            store.logFailures { NodeLog.say($0) }
            return store
        }
    }

    private static func clusterContent(of store: RocksQueue) throws(NodeError) -> ClusterStore.Content? {
        do { return try ClusterStore(store, lane: DispatchLane.shared).load() } catch {
            throw NodeError("the store: \(error); run `chappe store verify`")
        }
    }

    package func store(
        _ task: StoreTask, _ request: StoreTaskRequest, by caller: Caller
    ) async throws(AdminProblem) -> StoreTaskAnswer {
        var event = Event(.store, at: WallClock.now())
        event.add("action", task.rawValue)
        event.add("by", caller.recordName)
        event.add("directory", request.directory)
        events.write(event.encoded())
        switch task {
        case .backup:
            guard let directory = request.directory else {
                throw AdminProblem(
                    .badRequest, "a backup needs a directory", advice: "chappe store backup DIR")
            }
            return try await withTaskExecutorPreference(DiskExecutor.shared) {
                () async throws(AdminProblem) in
                try backup(to: directory)
            }
        case .verify:
            return await verify()
        case .upgrade:
            if let change = store.upgrade {
                do { try await store.commit([change]) } catch {
                    throw AdminProblem(
                        .refused, "the store cannot record the upgrade: \(error)", advice: "`chappe status`")
                }
                return StoreTaskAnswer(
                    task: task, isSound: true, lines: ["restart the node to finish the upgrade of the store"])
            }
            return StoreTaskAnswer(
                task: task, isSound: true,
                lines: ["format \(store.statistics.format) is the newest that this version writes"])
        }
    }

    /// Every envelope, then every checksum in tables and blob files.
    private func verify() async -> StoreTaskAnswer {
        await withTaskExecutorPreference(DiskExecutor.shared) {
            var messages = 0
            do throws(StoreError) {
                try store.scan { _ in
                    messages += 1
                    return true
                }
            } catch {
                return StoreTaskAnswer(
                    task: .verify, isSound: false,
                    lines: [error.description, "stop the node, then `chappe store repair`"])
            }
            var octets = 0
            let statistics: StoreStatistics
            do throws(StoreOpenError) {
                statistics = try store.examine { read in
                    octets += read
                    return true
                }
            } catch {
                return StoreTaskAnswer(
                    task: .verify, isSound: false, lines: ["the verification is incomplete: \(error)"])
            }
            var lines = [
                "\(messages) envelopes were read",
                "the checksums of \(octets >> 20) MiB in tables and blob files were compared",
            ]
            lines += Self.unreadableRecords(in: store).map {
                "kept, but not readable: \($0.name): \($0.reason)"
            }
            lines += statistics.damages.map { "damaged: \($0)" }
            if statistics.damageCount > statistics.damages.count {
                lines.append("and \(statistics.damageCount - statistics.damages.count) more")
            }
            lines.append(
                statistics.damageCount == 0
                    ? "no damage found" : "stop the node, then `chappe store repair`")
            return StoreTaskAnswer(task: .verify, isSound: statistics.damageCount == 0, lines: lines)
        }
    }
}
