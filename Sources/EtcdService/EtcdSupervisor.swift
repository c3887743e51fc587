import AdminProtocol
import MailValues
import Pacing

/// Runs this node's etcd, and keeps it a member. It blocks, and belongs to one thread.
struct EtcdSupervisor {
    /// After so many failures in a row, the node gives up its data and joins again.
    static let failuresMost = 3
    /// A process that has answered for this long counts as sound.
    private static let soundAfter = Duration.seconds(20)
    /// An etcd that is silent for this long, while the others have a quorum, is killed.
    private static let silenceLongest = Duration.seconds(30)
    /// The voters restart one after the other for a new certificate, so that the quorum stays.
    private static let restartGap = Duration.seconds(2)
    private static let retryLongest = 10

    private let service: EtcdService
    private var api: (trust: String, calls: EtcdAPI)?
    private var process: EtcdProcess?
    private var strays = StrayWatch()
    private var failureCount = 0
    private var lastFailure: (at: Timestamp, why: String)?
    private var silentSince: Timestamp?
    private var outdatedSince: Timestamp?
    private var generation: Int64?

    init(_ service: EtcdService) { self.service = service }

    private var now: Timestamp { service.seams.now() }

    mutating func stop() {
        process.take()?.stop()
        (silentSince, outdatedSince) = (nil, nil)
    }

    /// Returns whether there is more to do soon.
    mutating func round() -> Bool {
        guard let view = service.view else {
            stop()
            return false
        }
        do throws(EtcdFailure) {
            if view.book.generation != generation || view.card.role == .client {
                try erase(except: view.card.role == .client ? nil : view.book.generation)
                generation = view.book.generation
            }
            guard view.card.role != .client, view.book.generation != 0 else {
                return view.card.role != .client
            }
            return try advance(view)
        } catch {
            service.note(problem: "\(error)")
            return false
        }
    }

    private mutating func advance(_ view: EtcdView) throws(EtcdFailure) -> Bool {
        watchProcess(view)
        let calls = api.flatMap { $0.trust == view.trust ? $0.calls : nil } ?? EtcdAPI(service.folder)
        api = (view.trust, calls)
        let answer = ask(view, calls)
        let step = EtcdStep(situation(view, members: answer.members))
        let isSound = answer.url == view.card.clientURL
        do {
            try perform(step, view, calls, at: answer.url ?? view.card.clientURL)
            service.note(problem: isSound ? nil : problem(view, answer))
        } catch {
            // etcd refuses changes until all voters have been connected for five seconds, and a learner has caught up.
            let isWell = isSound && view.card.role == .voter
            service.note(problem: isWell ? nil : recentFailure ?? "\(error)")
        }
        return step != .wait || !isSound
    }

    private mutating func situation(_ view: EtcdView, members: [EtcdMember]?) -> EtcdSituation {
        var situation = EtcdSituation(node: view.node, card: view.card, members: members)
        situation.mayFound = view.book.startsAt.map { $0 <= service.seams.wallTime().milliseconds } ?? false
        situation.hasData = service.folder.hasData(of: view.book.generation)
        (situation.isRunning, situation.isBroken) = (process != nil, failureCount >= Self.failuresMost)
        situation.stray = strays.stray(among: members ?? [], cards: view.cards, now: now)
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
        case .addLearner: try calls.addLearner(view.card.peerURL, at: url)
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

    /// Asks this node's etcd first, and then the others until one answers.
    private mutating func ask(_ view: EtcdView, _ calls: EtcdAPI) -> Answer {
        let own = view.card.clientURL
        var answer = Answer()
        for url in (process == nil ? [] : [own]) + view.book.voters.map(\.clientURL).shuffled() {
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
        if answer.url == own, let process, now - process.startedAt >= Self.soundAfter { failureCount = 0 }
        silentSince = answer.ownFailure != nil && answer.url != nil ? silentSince ?? now : nil
        return answer
    }

    private func problem(_ view: EtcdView, _ answer: Answer) -> String {
        if let startsAt = view.book.startsAt.map(Timestamp.init(milliseconds:)),
            service.seams.wallTime() < startsAt
        {
            return
                "the new etcd starts at \(Moment(startsAt)), when the connections that the old one granted have ended"
        }
        if let recentFailure { return recentFailure }
        if let failure = answer.ownFailure {
            return answer.url == nil && !view.book.voters.isEmpty
                ? "no quorum (\(failure))" : "etcd does not answer (\(failure))"
        }
        if process != nil || answer.url != nil { return "etcd is starting" }
        return answer.otherFailure.map { "no member of etcd has a quorum (\($0))" } ?? "no member runs etcd"
    }

    /// The cause stays visible while etcd is started again and again.
    private var recentFailure: String? {
        lastFailure.flatMap { now - $0.at < Self.soundAfter ? $0.why : nil }
    }

    // MARK: Process

    private mutating func start(_ view: EtcdView, others: [EtcdMember]?) throws(EtcdFailure) {
        if let lastFailure, now - lastFailure.at < .seconds(min(failureCount, Self.retryLongest)) { return }
        process = try EtcdProcess(
            view.setup, others: others, program: service.settings.program, in: service.folder, now: now)
    }

    private mutating func watchProcess(_ view: EtcdView) {
        guard let process else { return }
        if let why = process.poll() { return fail(why) }
        if let silentSince, now - silentSince >= Self.silenceLongest {
            return fail("etcd did not answer for \(Self.silenceLongest.components.seconds) seconds")
        }
        outdatedSince = process.setup == view.setup ? nil : outdatedSince ?? now
        let place = view.book.cards.count { $0.key < view.node && $0.value.mayVote }
        if let outdatedSince, now - outdatedSince >= Self.restartGap * place { stop() }
    }

    private mutating func fail(_ why: String) {
        if why != lastFailure?.why || failureCount == 0 {
            service.seams.log("etcd-failed", why.printable(limit: EtcdCard.problemOctetsLongest))
        }
        (process, silentSince, outdatedSince) = (nil, nil, nil)
        (failureCount, lastFailure) = (failureCount + 1, (now, why))
    }

    private mutating func erase(except generation: Int64?) throws(EtcdFailure) {
        stop()
        failureCount = 0
        try service.folder.eraseData(except: generation)
    }
}
