import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import Pacing
import Synchronization

/// Runs this node's etcd, and keeps it a member. It blocks, and belongs to one thread.
struct EtcdSupervisor {
    /// An etcd that is silent for this long, while the others have a quorum, is killed.
    private static let silenceLongest = Duration.seconds(30)
    /// How often the files are compared with what the node has in memory.
    private static let repairInterval = Duration.seconds(5)
    /// How often a node without etcd and without grants asks the coordinators, while nothing changes.
    private static let idleClientInterval = Duration.seconds(60)
    /// How often a voter without grants reads through the quorum, while its etcd has a leader and nothing changes.
    private static let idleVoterInterval = Duration.seconds(20)

    private let service: EtcdService
    private var api: (trust: String, calls: EtcdAPI)?
    private var process: EtcdProcess?
    private var probe = EtcdProbe()
    private var strays = StrayWatch()
    private var failures = EtcdFailures()
    private var repairAt = Timestamp(milliseconds: .min)
    private var silentSince: Timestamp?
    private var restart: RestartTurn?
    private var generation: Int64?
    private var removalCount = 0
    /// A client's last round, if it found no fault.
    private var calm: (voters: [String: EtcdCard], at: Timestamp)?
    /// The last answer of this node's etcd that a quorum has confirmed.
    private var confirmed: (members: [EtcdMember], book: EtcdBook, at: Timestamp)?

    init(_ service: EtcdService) { self.service = service }

    private var now: Timestamp { service.seams.now() }

    mutating func stop() {
        process.take()?.stop()
        (silentSince, restart, confirmed) = (nil, nil, nil)
    }

    /// Returns whether there is more to do soon.
    mutating func round() -> Bool {
        guard let view = service.view else {
            stop()
            return false
        }
        do throws(EtcdFailure) {
            if repairAt <= now {
                try service.change(repairsFiles: true) { _ in }
                repairAt = now + Self.repairInterval
            }
            let wasRemoved = view.card.role == .client || view.removalCount != removalCount
            if view.book.generation != generation || wasRemoved {
                try erase(except: wasRemoved ? nil : view.book.generation)
                removalCount = view.removalCount
                if view.book.generation != generation { probe = EtcdProbe() }
                (generation, failures) = (view.book.generation, EtcdFailures())
            }
            guard view.card.role != .client else {
                watchAsClient(view)
                return false
            }
            guard !view.book.isCandidate || process != nil else { return true }
            return try advance(view)
        } catch {
            service.note(problem: "\(error)")
            return false
        }
    }

    private mutating func calls(for view: EtcdView) -> EtcdAPI {
        let calls = api.flatMap { $0.trust == view.trust ? $0.calls : nil } ?? EtcdAPI(service.folder)
        api = (view.trust, calls)
        calls.givesUp = { [service] in
            service.isStopping || service.view?.book.durable != view.book.durable
        }
        return calls
    }

    /// The members of an automatic cluster use etcd only while it answers all of them.
    private mutating func watchAsClient(_ view: EtcdView) {
        service.note(problem: nil)
        guard service.isAutomatic, !view.book.voters.isEmpty else {
            service.note(isServed: true)
            return service.note(unreachable: [:])
        }
        let voters = service.livingVoters(view)
        if let calm, calm.voters == voters, now - calm.at < Self.idleClientInterval,
            !service.seams.needsGrants()
        {
            return
        }
        let calls = calls(for: view)
        let answer = ask(view, calls)
        let isAnswered = answer.url != nil && answer.otherFailure == nil
        // Each question goes to a random voter, so it also finds a port that closes later.
        if !isAnswered || calm?.voters != voters { runProbe(view, calls, isSound: false) }
        calm = isAnswered && !probe.hasFault ? (voters, now) : nil
    }

    private mutating func advance(_ view: EtcdView) throws(EtcdFailure) -> Bool {
        calm = nil
        if process == nil, try service.avoidTakenPorts(view) { return true }
        let calls = calls(for: view)
        watchProcess(view, calls)
        let answer = unchangedAnswer(view, calls) ?? ask(view, calls)
        if let members = answer.members { try record(members, view) }
        let step = EtcdStep(situation(view, members: answer.members))
        if step != .wait { confirmed = nil }
        let isSound = answer.url == view.card.clientURL
        defer { runProbe(view, calls, isSound: isSound) }
        do {
            try perform(step, view, calls, at: answer.url ?? view.card.clientURL)
            service.note(problem: isSound ? alarm : problem(view, answer))
        } catch {
            // etcd takes one learner at a time, and promotes it only when it has caught up.
            let isWell = isSound && view.card.role == .voter
            service.note(problem: isWell ? alarm : failures.recent(now: now) ?? "\(error)")
        }
        let isLasting = service.current?.card.traits?.isCutOff == true
        return step != .wait || (!isSound && !isLasting) || restart != nil
    }

    private func record(_ members: [EtcdMember], _ view: EtcdView) throws(EtcdFailure) {
        let seats = Dictionary(members.filter { !$0.isLearner }.map { ($0.name, $0.peerURL) }) { $1 }
        guard seats != view.book.seats else { return }
        try service.change { if $0.generation == view.book.generation { $0.seats = seats } }
    }

    private mutating func situation(_ view: EtcdView, members: [EtcdMember]?) -> EtcdSituation {
        var situation = EtcdSituation(node: view.node, card: view.card, members: members)
        situation.mayFound = view.book.startsAt != nil && pendingStart(view.book.startsAt) == nil
        situation.hasData = service.folder.hasData(of: view.book.generation)
        (situation.isRunning, situation.isBroken) = (process != nil, failures.blamesData)
        let census = service.census
        situation.working = Set((census?.workingVoters ?? []).map { EtcdMember.name(of: $0.node) })
        // A replaced voter that is up removes itself.
        let dropped = census.map { $0.replaced.subtracting($0.members.filter(\.isAlive).map(\.node)) } ?? []
        situation.stray = strays.stray(
            among: members ?? [], cards: view.cards.filter { !dropped.contains($0.key) }, now: now)
        return situation
    }

    private mutating func perform(
        _ step: EtcdStep, _ view: EtcdView, _ calls: EtcdAPI, at url: String
    ) throws(EtcdFailure) {
        switch step {
        case .wait: break
        case .found: try start(view, others: nil)
        case .start(let others): try start(view, others: others)
        case .erase: try erase(except: nil)
        case .become(let role): try service.become(role, after: view.card)
        // While it waits, another node can have etcd's only place for a learner.
        case .addLearner: if failures.mayRetry(now: now) { try calls.addLearner(view.card.peerURL, at: url) }
        case .promote(let id): try calls.promote(id, at: url)
        case .move(let id): try calls.move(id, to: view.card.peerURL, at: url)
        case .remove(let id):
            try calls.remove(id, at: url)
            service.seams.log("etcd-member-removed", String(id, radix: 16))
        }
    }

    // MARK: Questions

    private struct Answer {
        var url: String?
        var members: [EtcdMember]?
        var ownFailure: String?
        var otherFailure: String?
    }

    /// The confirmed answer, if it still holds. A read through the quorum costs traffic between all voters.
    private func unchangedAnswer(_ view: EtcdView, _ calls: EtcdAPI) -> Answer? {
        guard let confirmed, now - confirmed.at < Self.idleVoterInterval, confirmed.book == view.book,
            !probe.hasFault, !service.seams.needsGrants(),
            calls.localMembers(at: view.card.clientURL) == confirmed.members
        else { return nil }
        return Answer(url: view.card.clientURL, members: confirmed.members)
    }

    /// Asks this node's etcd first, and then the others until one answers.
    private mutating func ask(_ view: EtcdView, _ calls: EtcdAPI) -> Answer {
        let own = view.card.clientURL
        var answer = Answer()
        for url in (process == nil ? [] : [own]) + service.otherEndpoints(view).shuffled() {
            guard answer.url == nil, !service.isStopping else { break }
            do {
                (answer.members, answer.url) = (try calls.members(at: url), url)
            } catch {
                if url == own {
                    answer.ownFailure = "\(error)"
                } else {
                    answer.otherFailure = "\(url): \(error)"
                }
            }
        }
        confirmed = answer.url == own && !probe.hasFault ? answer.members.map { ($0, view.book, now) } : nil
        if answer.url == own { failures.answered() }
        if answer.url == own, let process, now - process.startedAt >= EtcdFailures.soundAfter {
            failures = EtcdFailures()
        }
        // † Behind a broken link to the leader, a sound etcd is silent too. Restarts would end with the loss of its data.
        let isAtFault =
            answer.ownFailure != nil && answer.url != nil && !(probe.hasFault && calls.reaches(own))
        silentSince = isAtFault ? silentSince ?? now : nil
        service.note(isServed: answer.url != nil && probe.alarm == nil)
        return answer
    }

    private mutating func runProbe(_ view: EtcdView, _ calls: EtcdAPI, isSound: Bool) {
        probe.run(
            calls, ownURL: isSound ? view.card.clientURL : nil,
            voters: service.voters(view) { $0.isAlive || $0.isUnlinked }, now: now
        ) {
            [service] in service.isStopping
        }
        service.note(unreachable: probe.unreachable)
    }

    private var alarm: String? {
        probe.alarm.map { "etcd has the alarm \($0) and refuses writes; run `chappe coordinator reset`" }
    }

    private func problem(_ view: EtcdView, _ answer: Answer) -> String {
        if let start = view.cards.values.lazy.compactMap({ pendingStart($0.startsAt) }).first {
            return
                "the new etcd starts at \(Moment(start)), when the connections that the old one granted have ended"
        }
        if let failure = failures.recent(now: now) { return failure }
        if let (node, port) = probe.unreachable.min(by: { $0.key < $1.key }),
            let host = view.cards[node]?.host
        {
            return "cannot connect to \(host):\(port); check the firewall"
        }
        if let failure = answer.ownFailure {
            return answer.url == nil && !view.book.voters.isEmpty
                ? "no quorum (\(failure))" : "etcd does not answer (\(failure))"
        }
        if process != nil || answer.url != nil { return "etcd is starting" }
        return answer.otherFailure.map { "no member of etcd has a quorum (\($0))" } ?? "no member runs etcd"
    }

    /// Nil if the time has come, or if the clock was set back meanwhile.
    private func pendingStart(_ milliseconds: Int64?) -> Timestamp? {
        let (start, now) = (milliseconds.map(Timestamp.init(milliseconds:)), service.seams.wallTime())
        return start.flatMap { now < $0 && $0 <= now + service.settings.linger * 2 ? $0 : nil }
    }

    // MARK: Process

    private mutating func start(_ view: EtcdView, others: [EtcdMember]?) throws(EtcdFailure) {
        guard failures.mayRetry(now: now) else { return }
        if others == nil { try service.folder.eraseData(except: nil) }
        process = try EtcdProcess(
            view.setup, others: others, program: service.settings.program, in: service.folder, now: now)
    }

    private mutating func watchProcess(_ view: EtcdView, _ calls: EtcdAPI) {
        guard let process else { return }
        // etcd ends by itself when it is removed.
        if let why = process.poll() { return fail(why, isExpected: view.card.role == .leaving) }
        if let silentSince, now - silentSince >= Self.silenceLongest {
            return fail("etcd did not answer for \(Self.silenceLongest.components.seconds) seconds")
        }
        guard process.setup != view.setup else { return restart = nil }
        // Without a quorum there is none to keep.
        guard service.state.withLock({ $0.unservedSince == nil }) else { return stop() }
        // A voter with a new certificate cannot answer before the others have restarted.
        let voters = service.livingVoters(view).filter { process.setup.trust.contains($1.certificate) }
        let othersAnswer = voters.values.allSatisfy {
            !service.isStopping && (try? calls.members(at: $0.clientURL)) != nil
        }
        var turn = restart ?? RestartTurn(now: now)
        let isDue = turn.isDue(
            place: voters.keys.count { $0 < view.node }, othersAnswer: othersAnswer, now: now)
        restart = turn
        if isDue { stop() }
    }

    private mutating func fail(_ why: String, isExpected: Bool = false) {
        if failures.add(why, now: now), !isExpected {
            service.seams.log("etcd-failed", why.printable(limit: EtcdCard.problemOctetsLongest))
        }
        (process, silentSince, restart, confirmed) = (nil, nil, nil, nil)
    }

    private mutating func erase(except generation: Int64?) throws(EtcdFailure) {
        stop()
        failures.dataErased()
        try service.folder.eraseData(except: generation)
    }
}
