import Cryptography
import FilterValues
import MailValues
import MessageAnalysis
import Synchronization
import Timers
import VirusProtocols

/// Scans a message on one of an engine's servers, and applies the engine's settings to the outcome.
final class VirusEngine: Sendable {
    enum Outcome: String, CaseIterable, Sendable { case clean, infected, suspicious, incomplete, failed }

    /// The messages whose separate files are in memory at once.
    private static let unpackedMost = 4

    let settings: VirusSettings.Engine
    let servers: [ScannerServer]
    private let failures = Mutex(FailureCounts())
    private let unpacking = Slots(unpackedMost)

    init(_ settings: VirusSettings.Engine, environment: ScanEnvironment) {
        self.settings = settings
        servers = settings.servers.map { ScannerServer($0, settings: settings, environment: environment) }
    }

    /// - Parameter classify: returns nil for an ignored signature.
    func scan(
        _ view: MessageView, context: MailContext,
        classify: @escaping @Sendable (Signature) -> SignatureClass?
    ) async -> (result: CheckResult, outcome: Outcome) {
        var reasons: [String] = []
        var (isAttempt, isBusy) = (false, false)
        for server in serversByPreference {
            do {
                let reports = try await reports(about: view, from: server) { report in
                    if case .match(let signature) = report { classify(signature) == .malware } else { false }
                }
                return result(of: reports, isStale: server.isStale, classify: classify)
            } catch {
                reasons.append("\(server.address): \(error)")
                let kind = ScannerFailure(from: error).kind
                if kind == .busy { isBusy = true } else if kind != .unreachable { isAttempt = true }
            }
        }
        var action = isBusy ? .tempfail : settings.onFailure
        // A client that disconnects during the scan must not use up the attempts.
        if action == .tempfail, isAttempt, !Task.isCancelled,
            let key = try? await blocking({ _ in FailureCounts.key(view.octets, context) })
        {
            let count = failures.withLock { $0.add(key) }
            reasons.append("attempt \(min(count, settings.attempts)) of \(settings.attempts)")
            if count >= settings.attempts { action = settings.afterAttempts }
        }
        return (CheckResult(skipped: [skipped(reasons.joined(separator: "; "), action)]), .failed)
    }

    /// Scans the message, and then its separate files until one has a virus.
    private func reports(
        about view: MessageView, from server: ScannerServer, isVirus: @escaping @Sendable (ScanReport) -> Bool
    ) async throws -> [ScanReport] {
        let first = try await server.scan(view.octets, isMessage: true)
        guard !first.contains(where: isVirus),
            let separate = SeparateFiles(view, limitOctets: settings.sizeOctetsLargest)
        else { return first }
        let slot = try await server.take(unpacking)
        defer { slot.open() }
        let wasCrowded = server.isCrowded
        do {
            return try await withTimeout(settings.timeout) {
                let (files, gaps) = try await blocking { _ in separate.read() }
                var reports = first + gaps
                for file in files where !reports.contains(where: isVirus) {
                    reports += try await server.scan(MessageOctets(file), isMessage: false)
                }
                return reports.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
            }
        } catch let failure as ScannerFailure where failure == .timedOut && (wasCrowded || server.isCrowded) {
            // Each file has waited for a connection within this timeout.
            throw ScannerFailure.busy
        }
    }

    /// Healthy servers first, and of those the least busy.
    private var serversByPreference: [ScannerServer] {
        let ranks = servers.map { ($0.recentFailure != nil ? 2 : $0.isStale ? 1 : 0, $0.health.activeScans) }
        return servers.indices.sorted { ranks[$0] < ranks[$1] }.map { servers[$0] }
    }

    func result(
        of reports: [ScanReport], isStale: Bool, classify: (Signature) -> SignatureClass?
    ) -> (CheckResult, Outcome) {
        var result = CheckResult()
        let classes: [SignatureClass?] = reports.flatMap { report -> [SignatureClass?] in
            if case .match(let signature) = report { [classify(signature)] } else { [] }
        }
        // A block adds nothing to a virus, and is lifted if the operator ignores its signatures.
        let countsBlock = classes.isEmpty || !classes.contains(.malware) && classes.contains { $0 != nil }
        for report in reports {
            switch report {
            case .match(let signature):
                let kind = classify(signature)
                result.findings.append(
                    finding(
                        kind?.findingKind ?? .ignoredSignature, "found \(signature.name)",
                        isVirus: kind == .malware))
            case .blocked(let reason):
                if countsBlock { result.findings.append(finding(.blockedByScanner, "blocked it: \(reason)")) }
            case .incomplete(let reason):
                result.skipped.append(skipped(reason, settings.onTooLarge ?? .accept))
            case .tooLarge(let reason): result.skipped.append(skipped(reason, settings.onTooLarge ?? .hold))
            }
        }
        if result.findings.contains(where: { $0.hardReason != nil }) {
            return (CheckResult(findings: result.findings), .infected)
        }
        let outcome: Outcome = reports.isEmpty ? .clean : result.findings.isEmpty ? .incomplete : .suspicious
        if isStale { result.skipped.append(skipped("the signature database is stale", settings.onStale)) }
        return (result, outcome)
    }

    private func finding(_ kind: FindingKind, _ text: String, isVirus: Bool = false) -> Finding {
        Finding(
            kind.name, weight: kind.weight, evidence: "\(settings.name) \(text)", cause: kind.cause,
            hardReason: isVirus ? .virus : nil, isWatched: settings.mode == .watch)
    }

    private func skipped(_ reason: String, _ action: FilterAction) -> SkippedCheck {
        SkippedCheck(
            "virus.\(settings.name)", reason: reason, action: settings.mode == .watch ? .accept : action)
    }
}

/// How often the scan of each recent message has failed on this node.
struct FailureCounts {
    static let messagesMost = 50_000

    private var newer: [UInt64: Int] = [:]
    private var older: [UInt64: Int] = [:]

    /// Identifies a message across retries by its first recipient and its end. A retry may come from another host, with
    /// a new DKIM signature and a new tag in the sender's address.
    static func key(_ octets: MessageOctets, _ context: MailContext) -> UInt64 {
        let tail = (0..<octets.pieceCount).suffix(2).flatMap { octets.piece($0) ?? [] }.suffix(1024)
        let recipient = context.recipients.first.map { "\($0)" } ?? ""
        return UInt64(bigEndian: SHA256.digest(of: Array(recipient.utf8) + tail).prefix(8))
    }

    mutating func add(_ key: UInt64) -> Int {
        let count = (newer[key] ?? older[key] ?? 0) + 1
        if newer.count >= Self.messagesMost / 2 { (older, newer) = (newer, [:]) }
        newer[key] = count
        return count
    }
}
