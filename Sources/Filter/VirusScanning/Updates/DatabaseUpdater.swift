import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import Synchronization
import Timers
import VirusProtocols

/// Keeps clamd's database current with one download for the whole cluster.
final class DatabaseUpdater: Sendable {
    private struct State {
        var failure: (text: String, at: Timestamp)?
        var directoryFailure: String?
    }

    /// A node that has just started does not yet know what the others have downloaded.
    static let startDelay = Duration.seconds(60)
    static let retryDelay = Duration.seconds(300)
    private static let callTimeout = Duration.seconds(30)

    let directory: DatabaseDirectory
    private let settings: VirusSettings.Update
    private let servers: [ScannerServer]
    private let slot: Slots
    private let environment: ScanEnvironment
    private let cluster: any ClusterAccess
    private let shared: SharedFile
    private let startedAt: Timestamp
    private let state = Mutex(State())

    private var now: Timestamp { environment.clock() }
    private var board: UpdateBoard { UpdateBoard(shared.offers, in: cluster, now: now) }

    init?(
        _ settings: VirusSettings.Update, servers: [ScannerServer], slot: Slots, environment: ScanEnvironment
    ) {
        guard let path = settings.directory, let cluster = environment.cluster else { return nil }
        directory = DatabaseDirectory(path: path)
        self.settings = settings
        self.servers = servers
        self.slot = slot
        self.environment = environment
        self.cluster = cluster
        shared = SharedFile("update", in: .virusDatabases, lifetime: .seconds(3600), cluster: cluster)
        startedAt = environment.clock()
    }

    var problems: [NodeStatus.Problem] {
        guard let text = state.withLock({ $0.directoryFailure ?? $0.failure?.text }) else { return [] }
        let advice = "see runbooks/filter-viruses.md, then run: chappe av update"
        return [.init(.degraded, "the virus database cannot be updated: \(text)", advice: advice)]
    }

    /// Failures appear in `problems`.
    func doWhatIsDue() async {
        try? await slot.with { await self.inspectDirectory() }
        if let failure = state.withLock({ $0.failure }), now - failure.at < Self.retryDelay { return }
        if let source = board.sources(newerThan: board[cluster.ownMember.id]?.database).randomElement() {
            _ = try? await copy(from: source)
        }
        guard let interval = settings.interval, now - startedAt >= Self.startDelay,
            board.downloader.id == cluster.ownMember.id, !board.hasAttempt(after: now - interval)
        else { return }
        _ = try? await download()
    }

    func updateCluster() async -> AntivirusUpdate {
        let source = board.downloader
        let download = await ask(source, to: .download, [])
        let others = download.isUpdated ? cluster.members.filter { $0.id != source.id } : []
        let copies = await others.sorted { $0.name < $1.name }.concurrentMap {
            await self.ask($0, to: .copy, source.id.octets)
        }
        return AntivirusUpdate(members: [download] + copies)
    }

    /// Returns a line for the operator.
    func download() async throws -> String {
        publish { $0.attemptedAt = Moment(now) }
        var failedAt: Moment? = Moment(now)
        defer { publish { $0.failedAt = failedAt } }
        let summary = try await update { [self] in
            try await blocking { [self] cancellation in
                let old = directory.manifest
                try DownloadCommand(line: settings.command, directory: directory.path).run(cancellation)
                let new = Manifest(downloadedAt: Moment(now), files: try directory.files(cancellation))
                try new.check()
                directory.makeReadable(new.files)
                try directory.store(new)
                let changed = Set(Set(new.files).symmetricDifference(old.files).map(\.name))
                return changed.isEmpty
                    ? nil : "downloaded changes to \(changed.sorted().joined(separator: ", "))"
            }
        }
        failedAt = nil
        return summary
    }

    /// Returns a line for the operator.
    func copy(from id: NodeID?) async throws -> String {
        guard let source = cluster.members.first(where: { $0.id == id }) else {
            throw ScannerFailure("the source of the database is not a member")
        }
        return try await update { [self] in
            let manifest = try await Manifest(json: call(.manifest, on: source, []))
            try manifest.check()
            let present = try await blocking { try self.directory.files($0) }
            let missing = manifest.files.filter { !present.contains($0) }
            for file in missing { try await fetch(file, from: source) }
            let changed =
                try await missing.map(\.name)
                + blocking { try self.directory.install(missing, of: manifest, $0) }
            return changed.isEmpty
                ? nil : "copied changes to \(changed.joined(separator: ", ")) from \(source.name)"
        }
    }

    /// - Parameter change: returns what it changed, or nil.
    private func update(_ change: @escaping @Sendable () async throws -> String?) async throws -> String {
        try await slot.with { [self] in
            do {
                try await blocking { [directory] _ in
                    try directory.checkAccess()
                    directory.removePartials()
                }
                let changes = try await withTimeout(settings.timeout, change)
                state.withLock { $0.failure = nil }
                await inspectDirectory()
                guard let changes else { return "the database is up to date" }
                let summary = await ([changes] + reloadServers()).joined(separator: "; ")
                environment.record("virus-database-updated", summary)
                return summary
            } catch {
                try? await blocking { _ in self.directory.removePartials() }
                let failure = ScannerFailure(from: error)
                let text =
                    failure == .timedOut ? "it did not finish within `update.timeout`" : failure.description
                state.withLock { $0.failure = (text, now) }
                environment.record("virus-database-failed", text)
                throw ScannerFailure(text)
            }
        }
    }

    private func fetch(_ file: Manifest.File, from source: MemberIdentity) async throws {
        let size = try await SharedFile.copy(octetsMost: file.sizeOctets) {
            try await call(.read, on: source, DatabaseDirectory.Position(name: file.name, offset: $0).json)
        } write: { piece in
            try await blocking { _ in try self.directory.append(piece, toPartial: file.name) }
        }
        guard size == file.sizeOctets else {
            throw ScannerFailure("\(file.name) has changed on \(source.name) since the download")
        }
    }

    /// Publishes which database this node has, and passes the ignored signatures to clamd.
    private func inspectDirectory() async {
        var failure: String?
        do {
            let (date, needsReload) = try await blocking { [directory, environment] _ in
                try directory.checkAccess()
                return (directory.manifest.downloadedAt, try directory.ignore(environment.ignoredSignatures))
            }
            publish { $0.database = UpdateBoard.plausible(date, now: now) }
            if needsReload {
                for text in await reloadServers() { environment.record("virus-database-failed", text) }
            }
        } catch {
            failure = "\(error)"
        }
        state.withLock { $0.directoryFailure = failure }
    }

    /// Returns the failures. They are not retried: clamd also loads new files at its start and at its SelfCheck.
    private func reloadServers() async -> [String] {
        var failures: [String] = []
        for server in servers {
            do { try await server.reloadDatabase() } catch {
                failures.append("\(server.address) did not reload: \(error)")
            }
        }
        return failures
    }

    private func publish(_ change: (inout UpdateBoard.Entry) -> Void) {
        state.withLock { _ in
            var entry = board[cluster.ownMember.id] ?? UpdateBoard.Entry()
            change(&entry)
            shared.offer(entry.json, now: now)
        }
    }

    private func call(
        _ call: MemberCall, on member: MemberIdentity, _ request: [UInt8]
    ) async throws -> [UInt8] {
        do {
            return try await cluster.call(call.rawValue, on: member.id, request, timeout: Self.callTimeout)
        } catch {
            throw ScannerFailure("\(member.name): \(error)".printable(limit: 400))
        }
    }

    private func ask(
        _ member: MemberIdentity, to call: MemberCall, _ request: [UInt8]
    ) async -> AntivirusUpdate.Member {
        do {
            let answer = try await cluster.call(
                call.rawValue, on: member.id, request, timeout: settings.timeout + Self.callTimeout)
            return .init(name: member.name, isUpdated: true, detail: try String(json: answer))
        } catch {
            return .init(name: member.name, isUpdated: false, detail: "\(error)")
        }
    }
}
