import FilterValues
import MailValues
import Synchronization
import Timers
import VirusProtocols

/// One server of an engine, with its connection pool and its health.
final class ScannerServer: Sendable {
    struct Health {
        var info: ScannerInfo?
        var history = VersionHistory()
        /// The result of the last health check.
        var failure: ScannerFailure?
        /// Why the last scan failed, and when.
        var scanFailure: (failure: ScannerFailure, at: Timestamp)?
        var activeScans = 0
        var scans = 0
        var failedScans = 0
        var answeredScans = 0

        var databaseDate: Timestamp? { info?.databaseDate ?? history.database?.since }
    }

    /// After a failed scan, other servers are preferred for this long.
    static let failureMemory = Duration.seconds(60)

    let address: ScannerAddress
    let settings: VirusSettings.Engine
    let environment: ScanEnvironment
    private let slots: Slots
    private let idle = KeptConnections<ScannerSession>()
    private let state = Mutex(Health())

    init(_ address: ScannerAddress, settings: VirusSettings.Engine, environment: ScanEnvironment) {
        self.address = address
        self.settings = settings
        self.environment = environment
        slots = Slots(settings.connections)
    }

    var health: Health { state.withLock { $0 } }

    var isCrowded: Bool { health.activeScans >= settings.connections }

    var isStale: Bool { isOlder(health.databaseDate, than: settings.staleAfter) }

    var recentFailure: ScannerFailure? {
        let health = health
        return health.failure
            ?? (isOlder(health.scanFailure?.at, than: Self.failureMemory) ? nil : health.scanFailure?.failure)
    }

    func isOlder(_ date: Timestamp?, than limit: Duration?) -> Bool {
        guard let date, let limit else { return false }
        return environment.clock() - date > limit
    }

    /// It scans at most `max-size` octets.
    func scan(_ octets: MessageOctets, isMessage: Bool) async throws -> [ScanReport] {
        let stream = MessageStream(octets, limitOctets: settings.sizeOctetsLargest, isMessage: isMessage)
        state.withLock {
            $0.activeScans += 1
            $0.scans += 1
        }
        defer { state.withLock { $0.activeScans -= 1 } }
        do {
            // Clients do not wait for a server that is known to hang.
            if let failure = health.failure, failure.kind == .timedOut { throw failure }
            let slot = try await take(slots)
            defer { slot.open() }
            let reports = try await withTimeout(settings.timeout) { try await self.scan(stream) }
            state.withLock { ($0.scanFailure, $0.answeredScans) = (nil, $0.answeredScans + 1) }
            return reports
        } catch  where !Task.isCancelled && error as? ScannerFailure != .busy {
            let failure = (ScannerFailure(from: error), environment.clock())
            state.withLock {
                $0.scanFailure = failure
                $0.failedScans += 1
            }
            throw error
        }
    }

    /// Waits behind other scans. If the server answers those, a long wait is overload and not a failure.
    func take(_ slots: Slots) async throws(ScannerFailure) -> Latch {
        let answered = health.answeredScans
        if let slot = await slots.take(within: settings.timeout) { return slot }
        throw health.answeredScans == answered && recentFailure?.kind == .timedOut ? .timedOut : .busy
    }

    /// Asks for the versions. It also closes idle connections, each of which may occupy a thread of the scanner.
    func checkHealth() async {
        idle.closeAll()
        var failure: ScannerFailure?
        do {
            _ = try await withTimeout(settings.timeout) { try await self.readInfo() }
        } catch {
            failure = ScannerFailure(from: error)
        }
        guard !Task.isCancelled, failure != health.failure else { return }
        state.withLock { ($0.failure, $0.scanFailure) = (failure, nil) }
        environment.record(
            failure == nil ? "scanner-up" : "scanner-down",
            "\(address): \(failure?.description ?? "it answers again")")
    }

    func reloadDatabase() async throws {
        try await withTimeout(settings.timeout) {
            try await ScannerSession(self.address).send(.reload).confirmReload()
        }
    }

    private func readInfo() async throws -> ScannerInfo {
        let info = try await ScannerSession(address).info()
        let history = health.history.updated(with: info, of: address, environment)
        state.withLock { ($0.info, $0.history) = (info, history) }
        return info
    }

    private func scan(_ message: MessageStream) async throws -> [ScanReport] {
        let info = if let known = health.info { known } else { try await readInfo() }
        return try await idle.ask(timeout: settings.timeout) {
            [self] kept -> Result<[ScanReport], ScannerFailure> in
            var session = if let kept, kept.isReusable { kept } else { try await ScannerSession(address) }
            do {
                let reports = try await session.scan(message, info: info)
                if session.isReusable { idle.keep(session) }
                return .success(reports)
            } catch let failure as ScannerFailure where failure.kind != .closed {
                // The scanner has answered, so another connection would not help.
                return .failure(failure)
            }
        }.get()
    }
}
