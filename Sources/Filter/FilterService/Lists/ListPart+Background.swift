import BlockLists
import ClusterInterface
import DNSResolution
import FilterValues
import Glibc
import HostSystem
import MailValues
import NodeConfiguration
import SmallFiles
import Telemetry
import Timers

extension ListPart {
    static let pollInterval = Duration.milliseconds(500)
    static let downloadPollInterval = Duration.seconds(3)
    /// A health test makes several queries in a row, so it gets this multiple of `timeout`.
    static let testTimeoutFactor = 4

    package func run() async {
        guard await reloads.wait(until: { !plan.clients.isEmpty || !plan.replicas.isEmpty }) else { return }
        environment.cluster?.answer(ListReplica.callName) { [weak self] request, _ throws(CallFailure) in
            guard let piece = self?.plan.replicas.compactMap({ $0.piece(for: request) }).first else {
                throw CallFailure("the member no longer has this version")
            }
            return piece
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.watchHealth() }
            group.addTask(executorPreference: DiskExecutor.shared) { await self.watchFiles() }
            group.addTask(executorPreference: DiskExecutor.shared) { await self.watchDownloads() }
        }
    }

    func test(_ clients: [ListClient]) async {
        let (faults, _) = await DNSOverload.outlast {
            await Timeout.map(clients, within: plan.settings.timeout * Self.testTimeoutFactor) {
                await $0.test()
            }
        }
        // A node that stops must not report its cancelled queries as a fault of the list.
        guard !Task.isCancelled else { return }
        for (client, fault) in zip(clients, faults) { client.record(test: fault) }
    }

    private func watchHealth() async {
        await withDiscardingTaskGroup { group in
            var faults: [String: ListFault] = [:]
            await repeating(every: Self.pollInterval) {
                for client in plan.clients {
                    if client.synchronize() { group.addTask { await self.test([client]) } }
                    let fault = client.fault
                    guard fault != .untested, fault != faults[client.list.name] else { continue }
                    faults[client.list.name] = fault
                    var event = Event(.filter, at: environment.clock())
                    event.add("list", client.list.name)
                    event.add("state", fault?.description ?? "healthy")
                    environment.events?.write(event.encoded())
                }
            }
        }
    }

    /// It waits before the first download, so that a node that starts can copy the file from a member instead.
    private func watchDownloads() async {
        var downloads: [String: ListDownload] = [:]
        await repeating(every: Self.downloadPollInterval, waitsFirst: true) {
            for replica in plan.replicas where replica.list.url != nil {
                let name = replica.list.name
                var download =
                    downloads[name].flatMap { $0.replica === replica ? $0 : nil } ?? ListDownload(replica)
                await download.poll(in: environment)
                downloads[name] = download
            }
        }
    }

    private func watchFiles() async {
        var watches: [String: ListFileWatch] = [:]
        await repeating(every: Self.pollInterval) {
            for replica in plan.replicas {
                let name = replica.list.name
                if watches[name]?.replica !== replica { watches[name] = ListFileWatch(replica) }
                watches[name]?.poll(now: environment.clock())
                await replica.synchronize(now: environment.clock())
            }
        }
    }
}

/// Reads the file of a local list again when it has changed.
struct ListFileWatch {
    let replica: ListReplica
    /// Inode, size and time of change; empty if there is no file.
    private var versions: (seen: [Int]?, read: [Int]?)

    init(_ replica: ListReplica) { self.replica = replica }

    mutating func poll(now: Timestamp) {
        let list = replica.list
        var status = stat()
        let isMissing = stat(list.path, &status) != 0 && errno == ENOENT
        let version =
            isMissing
            ? []
            : [
                Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_ctim.tv_sec,
                status.st_ctim.tv_nsec,
            ]
        defer { versions.seen = version }
        // A file that changed since the last poll may be half written.
        guard version == versions.seen ?? version, version != versions.read else { return }
        let earlier = exchange(&versions.read, with: version)
        if isMissing { return replica.update(nil, modified: nil) }
        do {
            let octets = try SmallFile(list.path).read(limitOctets: ListFile.octetsLongest)
            let modified =
                Timestamp(seconds: Int64(status.st_mtim.tv_sec)) + .nanoseconds(status.st_mtim.tv_nsec)
            let file = try octets == list.file?.octets ? list.file : ListFile(octets)
            // A file that is dated ahead must not become the newest one again at each start.
            let offered = earlier == nil ? replica.offeredTime(of: file) : nil
            replica.update(file, modified: offered ?? min(modified, now))
        } catch {
            // An error of the system can end without a change of the file.
            if case SmallFileError.system = error { versions.read = earlier }
            replica.report(fileProblem: "\(list.path): \(error)")
        }
    }
}
