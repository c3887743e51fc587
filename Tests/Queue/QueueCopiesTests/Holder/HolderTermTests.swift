import MailValues
import Testing

@testable import QueueCopies

@Suite("The holder's machine for one term")
struct HolderTermTests {
    /// Performs the actions as `CopyHolder` does, with answers that the test has chosen.
    struct Holder {
        static let identity = HolderTerm.Identity(node: .numbered(2), restore: 0)

        var term: HolderTerm
        var disk: PairRecord
        var request: CopyRequest
        var situation = HolderTerm.Situation(identity: identity)
        var lapses: [Lapse]
        var verdict = Verdict.takenOver

        /// The owner has called at second 0.
        init(isTimed: Bool, hasObserver: Bool = true) {
            let terms = TakeOverTerms(patience: isTimed ? .seconds(5) : nil)
            request = CopyRequest(term: 7, terms: terms, hasObserver: hasObserver, callInterval: .seconds(1))
            disk = PairRecord(term: 7, terms: terms, restore: 0, holder: Self.identity.node)
            (term, lapses) = (HolderTerm(disk, now: second(0)), hasObserver ? [Lapse(holder: .blank)] : [])
            call(0, isCurrent: true)
        }

        @discardableResult
        mutating func at(_ time: Int, _ event: HolderTerm.Event) -> [HolderTerm.Action] {
            var actions = term.handle(event, now: second(time))
            for action in actions {
                if case .store(let record) = action { disk = record }
                if action == .askObservers {
                    actions += at(time, .observed(lapses, of: request.hasObserver ? 1 : 0, situation))
                }
                if action == .askForVerdict { actions += at(time, .verdict(verdict, situation)) }
                if action == .decideAlone { actions += at(time, .verdict(.takenOver, situation)) }
            }
            return actions
        }

        mutating func call(_ time: Int, isCurrent: Bool = false, parkedFor: Duration = .zero) {
            (request.isCurrent, request.currentAt) = (isCurrent, UInt64(time) * 1000)
            at(time, .called(request, hasCopies: true, parkedFor: parkedFor))
            at(time, .answering(request))
        }

        mutating func restart(_ time: Int) { term = HolderTerm(disk, now: second(time)) }

        /// What a process that starts after this tick makes of the copy. Nil while it waits.
        @discardableResult
        mutating func tick(_ time: Int, owner: HolderTerm.Situation.Owner = .silent) -> HolderTerm.Standing? {
            situation.owner = owner
            at(time, .tick(situation))
            return disk.isTakenOver ? HolderTerm(disk, now: second(time)).standing(of: id) : nil
        }
    }

    enum Step: Sendable {
        case call(Int), catchUp(Int), stop(Int), refusal(Int), tick(Int), restart(Int)
        /// One refusal and one tick each second, from then until the eviction.
        case refusals(from: Int)
    }

    struct Case: Sendable {
        let steps: [Step]
        /// With two members, and with an observer.
        let standings: [HolderTerm.Standing]

        init(_ steps: [Step], _ standings: HolderTerm.Standing...) {
            (self.steps, self.standings) = (steps, standings)
        }
    }

    static let id = QueueID(high: 1, low: 1)
    static let evictions: [Case] = [
        Case([], .doubtful, .doubtful),
        Case([.refusals(from: 4)], .current, .current),
        Case([.refusals(from: 5)], .doubtful, .doubtful),
        Case([.stop(1), .refusals(from: 31)], .current, .current),
        Case([.stop(1), .refusals(from: 32)], .doubtful, .doubtful),
        Case([.stop(1), .restart(20), .stop(25), .stop(50), .stop(75)], .current, .current),
        Case([.stop(1), .restart(20), .stop(35), .stop(50), .stop(75)], .doubtful, .current),
        Case([.refusal(4)], .doubtful, .doubtful),
        Case([.refusal(4), .refusal(34), .refusal(60)], .current, .current),
        Case([.refusal(4), .refusal(35), .refusal(60)], .doubtful, .doubtful),
        Case([.refusal(1), .tick(2), .restart(30), .refusals(from: 30)], .current, .current),
        Case([.refusal(1), .tick(2), .restart(32), .refusals(from: 32)], .doubtful, .doubtful),
        Case([.refusal(1), .refusal(25), .tick(25), .restart(50), .refusals(from: 50)], .current, .current),
        Case(
            [.refusal(1), .refusal(25), .tick(25), .restart(10), .refusals(from: 10)], .doubtful, .doubtful),
        Case([.restart(30), .refusals(from: 30)], .doubtful, .current),
        Case([.tick(9), .restart(30), .refusals(from: 30)], .doubtful, .doubtful),
        Case([.call(20), .refusals(from: 20)], .doubtful, .doubtful),
        Case([.tick(9), .catchUp(20), .refusals(from: 21)], .current, .current),
        Case([.refusal(1), .call(1), .refusals(from: 2)], .current, .current),
        Case([.refusal(1), .refusal(20), .call(21), .refusals(from: 22)], .doubtful, .current),
        Case([.refusal(1), .catchUp(20)], .doubtful, .doubtful),
    ]

    @Test(
        "without a take-over by time, an eviction delivers only what is known to be current",
        arguments: evictions)
    func eviction(_ sample: Case) {
        for (hasObserver, standing) in zip([false, true], sample.standings) {
            var holder = Holder(isTimed: false, hasObserver: hasObserver)
            for step in sample.steps {
                switch step {
                case .call(let time): holder.call(time)
                case .catchUp(let time): holder.call(time, isCurrent: true)
                case .refusal(let time): holder.at(time, .ownerStopped)
                case .refusals(let first):
                    for time in first..<90 {
                        holder.at(time, .ownerStopped)
                        holder.tick(time)
                    }
                case .tick(let time): holder.tick(time)
                case .restart(let time): holder.restart(time)
                case .stop(let time):
                    holder.request.stops = true
                    holder.call(time)
                }
            }
            #expect(holder.tick(90) == nil)
            var released = holder
            released.situation.isReleased = true
            #expect(holder.tick(90, owner: .evicted) == standing)
            #expect(released.tick(90, owner: .evicted) == .current)
        }
    }

    @Test("an owner of version 0.3.0 may pause ten seconds between its calls")
    func olderOwner() {
        var holder = Holder(isTimed: false, hasObserver: false)
        holder.request.callInterval = nil
        holder.call(1)
        holder.at(12, .ownerStopped)
        #expect(holder.tick(20, owner: .evicted) == .current)
    }

    @Test("refused connections cause one write in five seconds")
    func writesWhileRefused() {
        var holder = Holder(isTimed: false, hasObserver: false)
        let writes = (0..<60).count { time in
            holder.at(time, .ownerStopped)
            return !holder.at(time, .tick(holder.situation)).isEmpty
        }
        #expect(writes == 12)
    }

    @Test(
        "a stored deadline follows the machine's uptime, and ends with a reboot",
        arguments: [("a", "a", true), ("a", "b", false), (nil, "a", false), (nil, nil, false)]
            as [(String?, String?, Bool)], [-3000, 0, 3000] as [Int64])
    func deadlineAfterStart(boots: (old: String?, new: String?, isKept: Bool), step: Int64) {
        var record = PairRecord.blank
        record.origin = UptimeOrigin(boot: boots.old, at: Timestamp(milliseconds: 5000))
        record.ownerIdleUntil = 40_000
        let moved = record.moved(to: UptimeOrigin(boot: boots.new, at: Timestamp(milliseconds: 5000 + step)))
        #expect(moved.ownerIdleUntil == (boots.isKept ? UInt64(40_000 + step) : 0))
    }

    @Test("a question before the first tick finds that the holder was down for too long")
    func questionAfterStart() {
        var holder = Holder(isTimed: false, hasObserver: false)
        holder.at(1, .ownerStopped)
        holder.tick(1)
        holder.restart(600)
        holder.at(600, .questioned(holder.situation))
        #expect(holder.term.isDoubtful && holder.disk.evidence == .behind)
    }

    @Test("a question causes no doubt at a member without copies")
    func questionWithoutCopies() {
        var holder = Holder(isTimed: false)
        holder.situation.hasCopies = false
        holder.at(600, .questioned(holder.situation))
        #expect(!holder.term.isDoubtful && holder.disk.evidence == .unknown)
    }

    @Test(
        "a stopped owner's copies are doubtful only while an observer without a vote is silent",
        arguments: [true, false], [true, false])
    func silentObserver(hasVote: Bool, returns: Bool) {
        var holder = Holder(isTimed: false, hasObserver: hasVote)
        holder.at(1, .ownerStopped)
        (holder.request.hasObserver, holder.lapses, holder.situation.owner) = (true, [], .alive)
        holder.at(20, .questioned(holder.situation))
        #expect(holder.term.isDoubtful == !hasVote)
        if returns { holder.lapses = [Lapse(holder: .blank)] }
        holder.tick(21)
        #expect(holder.term.isDoubtful == (!hasVote && !returns))
        #expect(holder.tick(22, owner: .evicted) == (hasVote || returns ? .current : .doubtful))
    }

    @Test("a replacement that does not answer yet makes no copy doubtful")
    func silentReplacement() {
        var holder = Holder(isTimed: false, hasObserver: false)
        holder.at(1, .ownerStopped)
        holder.request.hasObserver = true
        #expect(holder.tick(20, owner: .evicted) == .current)
    }

    @Test("with a take-over by time, the silence after an owner's stop makes no copy doubtful")
    func silenceAfterStop() {
        var holder = Holder(isTimed: true, hasObserver: false)
        holder.at(1, .ownerStopped)
        holder.tick(1)
        holder.restart(600)
        #expect(holder.tick(605) == .current)
    }

    @Test(
        "the holder keeps its promise, also after a restart",
        arguments: [(HolderTerm.Situation.Owner.silent, 5), (.evicted, 5), (.alive, 35)], [0, 3, 600])
    func promise(sample: (owner: HolderTerm.Situation.Owner, wait: Int), restart: Int) {
        var holder = Holder(isTimed: true)
        if restart > 0 { holder.restart(restart) }
        #expect(holder.tick(restart + sample.wait - 1, owner: sample.owner) == nil)
        #expect(holder.tick(restart + sample.wait, owner: sample.owner) == .current)
    }

    @Test("the promise of a planned stop lasts while the owner relies on it", arguments: [true, false])
    func park(reliesOnPark: Bool) {
        var holder = Holder(isTimed: true)
        holder.call(1, parkedFor: .seconds(120))
        holder.restart(2)
        holder.request.reliesOnPark = reliesOnPark
        holder.call(3, isCurrent: true)
        holder.restart(4)
        #expect(holder.tick(128) == (reliesOnPark ? nil : .current))
        #expect(holder.tick(129) == .current)
    }

    @Test("an eviction ends the promise of a planned stop")
    func evictionAfterPark() {
        var holder = Holder(isTimed: true)
        holder.call(1, parkedFor: .seconds(120))
        holder.restart(10)
        #expect(holder.tick(14, owner: .evicted) == nil)
        #expect(holder.tick(15, owner: .evicted) == .current)
    }

    @Test("a refused connection ends the promise of a planned stop")
    func refusalAfterPark() {
        var holder = Holder(isTimed: true)
        holder.call(1, parkedFor: .seconds(120))
        holder.restart(10)
        holder.at(11, .ownerStopped)
        #expect(holder.tick(14) == nil)
        #expect(holder.tick(15) == .current)
    }

    static let lapses: [(Lapse, HolderTerm.Standing?)] = [
        (Lapse(holder: .blank, term: 7, at: 1001, missed: .init(finished: [id])), .finished),
        (Lapse(holder: .blank, term: 7, at: 1001, missed: .init(altered: [id])), .doubtful),
        (Lapse(holder: .blank, term: 7, at: 1001, missed: .init(finished: [.blank])), .current),
        (Lapse(holder: .blank, term: 7, at: 1001, isPartial: true), nil),
        (Lapse(holder: .blank, term: 7, at: 1000, isPartial: true), .current),
        (Lapse(holder: .blank, term: 6, at: 1001, isPartial: true), .current),
    ]

    @Test("a lapse counts if it is of this term, and later than the last catch-up", arguments: lapses)
    func lapse(lapse: Lapse, standing: HolderTerm.Standing?) {
        var holder = Holder(isTimed: true)
        holder.call(1, isCurrent: true)
        holder.restart(10)
        holder.lapses = [lapse]
        #expect(holder.tick(15) == standing)
        #expect(holder.tick(16, owner: .evicted) == standing ?? .doubtful)
    }

    @Test(
        "without its observer or a verdict, a restarted holder waits, until 30 seconds after an eviction",
        arguments: [true, false])
    func silentMembers(isObserverSilent: Bool) {
        var holder = Holder(isTimed: true)
        holder.restart(0)
        if isObserverSilent { holder.lapses = [] } else { holder.verdict = .undecided }
        #expect(holder.tick(50) == nil)
        for time in [100, 129] { #expect(holder.tick(time, owner: .evicted) == nil) }
        var answered = holder
        (answered.lapses, answered.verdict) = ([Lapse(holder: .blank)], .takenOver)
        #expect(answered.tick(129, owner: .evicted) == .current)
        #expect(holder.tick(130, owner: .evicted) == .doubtful)
    }

    @Test(
        "a term whose verdict was asked for must end, even if the holder restarts and the owner calls again")
    func asking() {
        var holder = Holder(isTimed: true)
        holder.verdict = .undecided
        holder.tick(5)
        holder.restart(6)
        holder.call(6, isCurrent: true)
        #expect(holder.term.isAsking)
        holder.verdict = .void
        #expect(holder.at(10, .tick(holder.situation)) == [])
        #expect(holder.at(11, .tick(holder.situation)).last == .end(byVerdict: true))
    }

    @Test("of two members, the holder takes over alone only with take-over-after", arguments: [true, false])
    func alone(isConfigured: Bool) {
        var holder = Holder(isTimed: true, hasObserver: false)
        (holder.verdict, holder.situation.isTimed) = (.alone, isConfigured)
        for time in 5..<10 { #expect(holder.tick(time) == nil) }
        #expect(holder.tick(10) == (isConfigured ? .current : nil))
        #expect(holder.tick(11, owner: .evicted) == (isConfigured ? .current : .doubtful))
    }

    @Test(
        "one of two repeats its vote before it takes over, whatever it knows of the owner",
        arguments: [HolderTerm.Situation.Owner.alive, .silent], [true, false])
    func aloneAfterFreeze(owner: HolderTerm.Situation.Owner, ownerAnswers: Bool) {
        var holder = Holder(isTimed: true, hasObserver: false)
        holder.verdict = .alone
        for time in 60..<65 { #expect(holder.tick(time, owner: owner) == nil) }
        if ownerAnswers { holder.verdict = .void }
        #expect(
            holder.at(65, .tick(holder.situation)).last
                == (ownerAnswers ? .end(byVerdict: true) : .announceTakeOver))
    }

    @Test("a freeze between two votes does not use up that time, and a slow holder still takes over")
    func aloneWithFreezes() {
        var holder = Holder(isTimed: true, hasObserver: false)
        holder.verdict = .alone
        #expect((1...5).map { holder.tick(60 * $0) } == [nil, nil, nil, nil, .current])
    }

    @Test(
        "a holder that has become one of two does not use the earlier take-over by time",
        arguments: [HolderTerm.Situation.Owner.alive, .silent])
    func thirdMemberGone(owner: HolderTerm.Situation.Owner) {
        var holder = Holder(isTimed: true)
        (holder.request.hasObserver, holder.lapses, holder.situation.isTimed) = (false, [], false)
        #expect(holder.tick(60, owner: owner) == nil && !holder.term.isAsking)
        #expect(holder.tick(61, owner: .evicted) == .doubtful)
    }

    @Test(
        "the term ends if the holder was restored, has another id, has begun to end it, or the owner has left",
        arguments: 0..<4)
    func obsolete(cause: Int) {
        var holder = Holder(isTimed: true)
        switch cause {
        case 0: holder.situation.identity.restore = 1
        case 1: holder.situation.identity.node = .numbered(3)
        case 2: holder.disk = holder.term.beginEnd(for: Holder.identity)
        default: holder.situation.owner = .left
        }
        holder.restart(0)
        #expect(holder.at(9, .tick(holder.situation)) == [.end(byVerdict: false)])
    }

    @Test("an open resumes only the same term of an owner that was not restored")
    func opening() {
        var holder = Holder(isTimed: true)
        let requests = [
            CopyRequest(term: 7), CopyRequest(term: 7, surrenders: true), CopyRequest(term: 8),
            CopyRequest(term: 8, endedTerm: 7),
        ]
        func openings() -> [HolderTerm.Opening] {
            requests.map { holder.term.opening($0, Holder.identity, hasCopies: true) }
        }
        #expect(openings() == [.resume, .surrender, .surrender, .replace])
        #expect(holder.term.refusal(of: requests[2], Holder.identity)?.state == .closed)
        holder.at(1, .surrendered)
        #expect(openings() == [.surrender, .surrender, .surrender, .wait])
        #expect(holder.term.refusal(of: requests[0], Holder.identity)?.state == .takenOver)
    }

    @Test("in every order of four events, a take-over needs the verdict, is stored, and is final")
    func everyOrder() {
        let holder = Holder(isTimed: true)
        let (situation, request) = (holder.situation, holder.request)
        let events: [HolderTerm.Event] = [
            .verdict(.takenOver, situation), .verdict(.undecided, situation), .verdict(.void, situation),
            .called(request, hasCopies: true, parkedFor: .zero), .answering(request), .ownerStopped,
            .tick(situation),
            .observed([], of: 1, situation), .observed(holder.lapses, of: 1, situation),
        ]
        func isSafe(_ old: HolderTerm, depth: Int) -> Bool {
            events.enumerated().allSatisfy { index, event in
                var new = old
                let actions = new.handle(event, now: second(9))
                if old.isTakenOver { return new == old }
                guard !actions.contains(.takeOverCopies), new.isTakenOver == new.record.isTakenOver else {
                    return false
                }
                if new.record != old.record, actions.first != .store(new.record) { return false }
                if new.isTakenOver, index != 0 || !old.isAsking { return false }
                return depth == 1 || isSafe(new, depth: depth - 1)
            }
        }
        #expect(isSafe(holder.term, depth: 4))
        #expect(isSafe(HolderTerm(holder.disk, now: second(0)), depth: 4))
    }
}
