package import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterPolicy
import HostSystem
import MailValues
import Membership
import NodeConfiguration
import Services
import Synchronization
import Timers

/// The calls between members, and the routes that make them.
extension ConfigurationService {
    struct Standing: Codable, Sendable {
        var member: ConfigurationState.Member
        var history: [ConfigurationState.Change]
    }

    static let stateCall = "configuration/state"
    private static let (readCall, tryCall, replayCall) = (
        "configuration/read", "configuration/try", "configuration/replay"
    )
    /// A member may have to copy and unpack thousands of keys.
    private static let tryTimeout = Duration.seconds(300)
    /// The request to check a version can arrive before the order that proposes it.
    private static let proposalWaitLongest = Duration.seconds(10)
    private static let replayTimeLongest = Duration.seconds(100)
    private static let stagedMost = 4
    private static let findingsMost = 200

    func answerCalls() {
        let cluster = context.cluster
        cluster.answer(Self.stateCall, to: Bool.self) { [weak self] in self?.standing(withHistory: $0) }
        cluster.answer(Self.readCall) { [weak self] request, _ async throws(CallFailure) in
            let words = String(decoding: request, as: UTF8.self).split(separator: " ").map(String.init)
            guard let self, words.count == 2, let offset = Int(words[1]), offset >= 0 else {
                throw CallFailure("the request is malformed")
            }
            let piece = await withTaskExecutorPreference(DiskExecutor.shared) {
                self.piece(of: words[0], at: offset)
            }
            guard let piece else { throw CallFailure("it does not have this version") }
            return piece
        }
        cluster.answer(Self.tryCall, to: String.self) { [weak self] version in
            try await withTaskExecutorPreference(DiskExecutor.shared) { try await self?.check(version) }
        }
        cluster.answer(Self.replayCall, to: Replayer.Request.self) { [weak self] request in
            try await withTaskExecutorPreference(DiskExecutor.shared) { try self?.replay(request) }
        }
    }

    private func standing(withHistory: Bool) -> Standing {
        let (wanted, isReady) = (wanted, host?.isCaughtUp ?? false)
        return state.withLock { state in
            let failure = state.choice.failure.flatMap { $0.version == wanted?.version ? $0.cause : nil }
            return Standing(
                member: .init(
                    version: state.choice.version, order: state.settled, failure: failure, isReady: isReady,
                    localVersion: state.local?.version),
                history: withHistory ? state.history : [])
        }
    }

    // MARK: Copying

    private func piece(of version: String, at offset: Int) -> [UInt8]? {
        offered.withLock { offered in
            if offered?.version != version { offered = shelf.octets(of: version).map { (version, $0) } }
            let piece = offered.map { Array($0.octets.dropFirst(offset).prefix(SharedFile.pieceOctets)) }
            if piece?.count != SharedFile.pieceOctets { offered = nil }
            return piece
        }
    }

    /// Any member may send it, because the version is its digest.
    func fetch(_ version: String) async throws {
        guard !version.isEmpty, shelf.octets(of: version) == nil else { return }
        for member in context.cluster.livingOthers.shuffled() {
            var octets: [UInt8] = []
            _ = try? await SharedFile.copy(octetsMost: ConfigurationBundle.octetsMost) {
                try await context.cluster.call(
                    Self.readCall, on: member, Array("\(version) \($0)".utf8), timeout: .seconds(20))
            } write: {
                octets += $0
            }
            guard ConfigurationBundle.version(of: octets) == version else { continue }
            try shelf.add(octets)
            return
        }
        throw CallFailure("no running member has it")
    }

    // MARK: Checking

    private func check(_ version: String) async throws -> ConfigurationReport {
        let isProposed = await newOrders.wait(atMost: Self.proposalWaitLongest) { [self] in
            guard let proposal = state.withLock({ $0.orders[.proposal] }) else { return false }
            return proposal.version == version && !proposal.order.isOver(at: context.clock())
        }
        guard isProposed else { throw CallFailure("the operator's proposal has not reached it") }
        try await fetch(version)
        var (plan, report) = try await examine(version)
        if let plan, !report.hasErrors, let found = await host?.obstacles(to: plan.configuration),
            !found.isEmpty
        {
            report.obstacles = Array(found.prefix(Self.findingsMost))
        }
        let living = context.cluster.livingOthers
        state.withLock { $0.checked = (version, living) }
        return report
    }

    private func examine(_ version: String) async throws -> (plan: NodePlan?, report: ConfigurationReport) {
        try await turn.with { [self] in
            guard let host else { throw CallFailure("it is stopping") }
            var choice = ConfigurationShelf.Choice()
            (choice.version, choice.name) = (version, context.cluster.ownMember.name)
            var (plan, report) = try switching.withLock { [choice] _ in
                let changes = try localChanges(following: shelf.requireBundle(version))
                var (plan, report) = host.examine(choice, with: changes)
                report.revived = try revivedCredentials(by: version, with: changes)
                return (plan, report)
            }
            if !report.needsRestart.isEmpty, let obstacle = plan.flatMap(host.restartObstacle) {
                report.findings.append(.init(.warning, obstacle))
            }
            // The answer must fit into a call.
            report.findings = Array(
                (report.findings.filter { $0.severity == .error }
                    + report.findings.filter { $0.severity != .error })
                    .prefix(Self.findingsMost))
            return (plan, report)
        }
    }

    private func replay(_ request: Replayer.Request) throws -> Replay {
        var (replayer, isComplete) = (Replayer(request), true)
        let end = ContinuousClock.now + Self.replayTimeLongest
        try host?.history { id, line in
            guard id.time >= request.since.timestamp else { return false }
            replayer.add(line)
            isComplete = .now < end
            return isComplete
        }
        var replay = replayer.replay
        replay.isComplete = isComplete
        return replay
    }

    // MARK: Routes

    package var operations: [AdminOperation] { switchOperations + pullOperations }

    private var switchOperations: [AdminOperation] {
        [
            Routes.stageConfiguration.answerBody(octetsMost: 2 * ConfigurationBundle.octetsMost) { body, _ in
                try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await self.stage(Array(body.bundle.utf8))
                }
            },
            Routes.reviseConfiguration.answerBody { body, _ in
                try await withTaskExecutorPreference(DiskExecutor.shared) { try await self.revise(body) }
            },
            Routes.tryConfiguration.answerBody { [context] body, _ in
                let all = await context.cluster.askAll(
                    Self.tryCall, body.version, for: ConfigurationReport.self, timeout: Self.tryTimeout)
                return ConfigurationTrial(
                    members: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 },
                    unanswered: all.unanswered)
            },
            Routes.compareConfiguration.answer { request in
                // The check reads files with the node's rights, and its findings can quote them.
                try request.requireRightToRead()
                let body = try await request.body(
                    ConfigurationComparison.Request.self, octetsMost: AdminAPI.requestOctets)
                return try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await self.compare(body)
                }
            },
            Routes.configurationState.answer { [context] _ in
                let all = await context.cluster.askAll(
                    Self.stateCall, true, for: Standing.self, timeout: .seconds(2))
                var state = ConfigurationState(unanswered: all.unanswered)
                var changes: [UInt64: ConfigurationState.Change] = [:]
                for (name, answer) in all.answers {
                    state.members[name] = answer.member
                    for change in answer.history { changes[change.number] = change }
                }
                // What this node has seen itself was signed.
                for change in self.state.withLock({ $0.history }) { changes[change.number] = change }
                state.history = Array(
                    changes.values.sorted { $0.number > $1.number }.prefix(Self.historyMost))
                return state
            },
        ]
    }

    func stage(_ octets: [UInt8]) async throws -> ConfigurationVersion {
        guard octets.count <= ConfigurationBundle.octetsMost, ConfigurationBundle(octets: octets) != nil
        else {
            throw AdminProblem(.badRequest, "the configuration cannot be read, or is too large")
        }
        return try await turn.with { [self] in
            try switching.withLock { _ in
                let version = try shelf.add(octets)
                state.withLock {
                    $0.staged = ($0.staged.filter { $0 != version } + [version]).suffix(Self.stagedMost)
                }
                pruneUnused()
                return ConfigurationVersion(version)
            }
        }
    }

    private func compare(_ request: ConfigurationComparison.Request) async throws -> ConfigurationComparison {
        guard let new = shelf.bundle(request.version), let current = host?.configuration else {
            throw AdminProblem(.notFound, "this node does not have that configuration")
        }
        let old = bundle(of: current, comparedWith: new)
        let (plan, report) = try await examine(request.version)
        let isOwnEdit = plan.map { !$0.configuration.hasOwnSettings(of: current) } ?? false
        let texts =
            old?.texts(inPlaceOf: (new.path, new.text), ownFile: isOwnEdit ? nil : host?.ownFile) ?? [
                current.text
            ]
        let lines = texts.map { LineDifference.lines(from: $0, to: new.text) }.min { $0.count < $1.count }
        var comparison = ConfigurationComparison(lines: lines ?? [], files: [:], report: report)
        let (before, after) = (old?.fileDigests ?? [:], new.fileDigests)
        for name in Set(before.keys).union(after.keys) where before[name] != after[name] {
            comparison.files[name] =
                before[name] == nil ? "added" : after[name] == nil ? "removed" : "changed"
        }
        guard let seconds = request.replaySeconds, let plan else { return comparison }
        let since = context.clock() - .seconds(min(max(seconds, 0), 3650 * 86_400))
        let all = await context.cluster.askAll(
            Self.replayCall,
            Replayer.Request(
                before: current.scoreRules, after: plan.configuration.scoreRules, since: Moment(since)),
            for: Replay.self, timeout: Self.replayTimeLongest + .seconds(10))
        var replay = Replay(unanswered: all.unanswered)
        for (_, part) in all.answers {
            replay.messages &+= part.messages
            replay.isComplete = replay.isComplete && part.isComplete
            for change in part.changes { replay.add(change) }
        }
        replay.changes.sort { $0.count > $1.count }
        comparison.replay = replay
        return comparison
    }

    /// Nil if the node uses the very files of the new bundle, because it has no copy of their former content.
    private func bundle(
        of current: Configuration, comparedWith new: ConfigurationBundle
    ) -> ConfigurationBundle? {
        if let shared = current.shared {
            return shelf.bundle(shared.version).map { (try? shelf.localChanges())?.applied(to: $0) ?? $0 }
        }
        guard let path = host?.ownFile,
            Configuration.directory(of: path) != Configuration.directory(of: new.path)
        else { return nil }
        return try? ConfigurationBundle(path: path, text: current.text)
    }
}

extension Configuration {
    fileprivate var scoreRules: ScoreRules {
        ScoreRules(filter.thresholdsInPoints, filter.decision.policy.scoring)
    }
}
