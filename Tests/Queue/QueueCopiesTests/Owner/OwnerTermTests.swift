import MailValues
import Testing

@testable import QueueCopies

extension OwnerTerm {
    static let timed = LinkRecord(term: 7, restore: 0, isTimed: true)

    /// Opened and compared at second 0.
    static func open(patience: Duration? = .seconds(5), zone: String = "") -> OwnerTerm {
        var term = OwnerTerm(
            LinkRecord(term: 7, restore: 0, isTimed: patience != nil), isStored: true, restore: 0)
        term.at(0, .opened(zone: zone))
        term.at(0, .pageDone(next: nil))
        term.answer(0, patience: patience)
        return term
    }

    @discardableResult
    mutating func at(_ time: Int, _ event: Event) -> [Action] { handle(event, now: second(time)) }

    @discardableResult
    mutating func answer(
        _ time: Int, _ answer: CopyAnswer = CopyAnswer(state: .holding), patience: Duration? = .seconds(5)
    ) -> [Action] {
        at(time, .answered(answer, sentAt: second(time), patience: patience, wasCurrent: true))
    }

    @discardableResult
    mutating func fails(_ time: Int, _ failure: Failure = Failure()) -> [Action] {
        at(time, .failed(failure))
    }
}

@Suite("The owner's machine for one term")
struct OwnerTermTests {
    private static let voiding = LinkRecord(term: 7, restore: 0, isVoiding: true, isTimed: true)
    private let void: [OwnerTerm.Action] = [.store(voiding), .askForVerdict]

    @Test("a full holder gets no copies, and is asked until it has room")
    func fullHolder() {
        var term = OwnerTerm.open()
        term.answer(1, CopyAnswer(state: .holding, isFull: true))
        #expect(!term.takesCopies(at: second(60)) && term.isAwaitingChange(at: second(60)))
        term.answer(61)
        #expect(term.takesCopies(at: second(61)) && !term.isAwaitingChange(at: second(61)))
    }

    @Test("a new term is stored, opened and compared, in this order")
    func opening() {
        var term = OwnerTerm(LinkRecord(term: 7, restore: 0), isStored: false, restore: 0)
        #expect(term.at(0, .step) == [.open])
        #expect(term.at(0, .calling(patience: .seconds(5))) == [.store(OwnerTerm.timed)])
        term.at(0, .stored(OwnerTerm.timed))
        #expect(term.at(0, .calling(patience: .seconds(5))) == [])
        #expect(!term.takesCopies(at: second(0)))
        #expect(term.at(0, .opened(zone: "east")) == [.beginComparison])
        term.at(0, .pageDone(next: [9]))
        #expect(term.state == .comparing(cursor: [9]) && term.takesCopies(at: second(0)))
        term.at(0, .pageDone(next: nil))
        #expect(term.state == .open && term.isHolderBehind)
    }

    @Test("a promise counts from before its call")
    func promise() {
        var term = OwnerTerm.open()
        term.at(
            4,
            .answered(
                CopyAnswer(state: .holding), sentAt: second(1), patience: .seconds(5), wasCurrent: false))
        #expect(term.rightUntil == second(6))
    }

    @Test("the owner stores its wish and asks for the void before its right ends")
    func silentHolder() {
        var term = OwnerTerm.open()
        #expect(term.fails(0) == [])
        #expect(term.rightUntil == second(4))
        #expect(term.fails(1) == void)
        #expect(term.at(1, .verdict(.undecided, isHolderGone: false)) == [])
        #expect(term.at(1, .verdict(.void, isHolderGone: false)) == [.end(isVoid: true)])
    }

    @Test("a holder's wish to end the term is stored before the owner asks for a verdict")
    func wishOfHolder() {
        var term = OwnerTerm.open()
        term.answer(0, CopyAnswer(state: .holding, wantsEnd: true))
        #expect(term.at(0, .step) == [.voidAtHolder])
        #expect(term.fails(0) == void)
    }

    @Test("the owner frees a holder that is back from its long promise at once")
    func returnedHolder() {
        var term = OwnerTerm.open()
        term.answer(0, CopyAnswer(state: .holding, parkedFor: .seconds(120)))
        term.answer(3)
        #expect(term.hasWork && term.rightUntil == second(8))
        term.answer(3)
        #expect(!term.hasWork)
    }

    @Test("a slow holder keeps its term for another call")
    func slowHolder() {
        var term = OwnerTerm.open()
        #expect(term.fails(4, .init(holder: .slow)) == [])
        #expect(term.fails(19, .init(holder: .slow)) == void)
    }

    @Test("a parked holder keeps its term, and the owner its right")
    func parkedHolder() {
        var term = OwnerTerm.open()
        term.answer(0, CopyAnswer(state: .holding, parkedFor: .seconds(120)))
        #expect(!term.takesCopies(at: second(0)))
        term.at(1, .calling(patience: .seconds(5)))
        for time in [1, 116] { #expect(term.fails(time) == []) }
        #expect(term.rightUntil == second(120))
        #expect(term.fails(117) == void)
    }

    @Test("an owner that has lost the majority does not rely on a parked holder")
    func parkedHolderWithoutMajority() {
        var term = OwnerTerm.open()
        term.answer(0, CopyAnswer(state: .holding, parkedFor: .seconds(120)))
        term.at(1, .lostMajority)
        #expect(term.rightUntil < second(1) && term.fails(2) == void)
    }

    @Test(
        "after a start, the owner has no right, and gives the link time to come up", arguments: [true, false])
    func start(isTimedNow: Bool) {
        var term = OwnerTerm(OwnerTerm.timed, isStored: true, restore: 0)
        #expect(term.fails(0, .init(isTimed: isTimedNow)) == [])
        #expect(term.rightUntil == .longAgo)
        #expect(term.fails(3, .init(isTimed: isTimedNow)) == void)
    }

    @Test("one of two that has its promise delivers alone at once, and still learns of a take-over")
    func aloneWithPromise() {
        var term = OwnerTerm.open()
        let alone = OwnerTerm.Failure(hasOtherHolder: false)
        term.at(1, .calling(patience: .seconds(5)))
        #expect(term.fails(2, alone) == void)
        #expect(term.at(2, .verdict(.alone, isHolderGone: false)) == [])
        term.at(900, .calling(patience: .seconds(5)))
        #expect(term.fails(900, alone) == [] && term.rightUntil == .forever)
        #expect(!term.isLate(at: second(900)))
        #expect(term.at(901, .step) == [.voidAtHolder])
        term.answer(901, CopyAnswer(state: .takenOver, term: 7))
        #expect(term.rightUntil == .longAgo && term.isTakenOver)
    }

    @Test(
        "after a start or a freeze, one of two waits for its holder as long as the holder would",
        arguments: [(5, 30), (900, 900)], [true, false])
    func aloneWithoutPromise(times: (patience: Int, wait: Int), wasFrozen: Bool) {
        var term = wasFrozen ? OwnerTerm.open() : OwnerTerm(OwnerTerm.timed, isStored: true, restore: 0)
        term.at(100, .calling(patience: .seconds(times.patience)))
        for time in [0, times.wait - 1, times.wait] {
            #expect(term.at(100 + time, .verdict(.alone, isHolderGone: false)) == [])
            #expect(term.isAlone == (time == times.wait))
        }
    }

    @Test("the first message after an idle time does not wait for a silent holder")
    func aloneAfterIdleTime() {
        var state = OwnerState()
        state.links = [HolderLink(holder: .blank, term: .open())]
        state.set(QueueID(high: 1, low: 1), to: CopyEntry(link: 0, .unsent(isSure: true)))
        var term = state.links[0].term
        term.at(1000, .calling(patience: .seconds(900)))
        term.at(1020, .verdict(.alone, isHolderGone: false))
        #expect(term.isAlone)
    }

    @Test("a lone owner's term ends only with an eviction or a vote")
    func aloneEnds() {
        var term = OwnerTerm.open()
        term.at(1, .calling(patience: .seconds(5)))
        term.at(2, .verdict(.alone, isHolderGone: false))
        #expect(term.fails(3, .init(holder: .gone, isAlone: true)) == [.end(isVoid: true)])
        #expect(term.fails(3, .init(hasOtherHolder: true)) == [.askForVerdict])
        #expect(term.at(4, .verdict(.alone, isHolderGone: true)) == [.end(isVoid: true)])
        #expect(term.at(4, .verdict(.void, isHolderGone: false)) == [.end(isVoid: true)])
    }

    @Test("if the take-over by time has ended, a lone owner keeps its term and delivers at once")
    func aloneWithoutTime() {
        var term = OwnerTerm(Self.voiding, isStored: true, restore: 0)
        term.at(1, .calling(patience: nil))
        let untimed = LinkRecord(term: 7, restore: 0, isVoiding: true)
        #expect(term.at(2, .verdict(.alone, isHolderGone: false)) == [.store(untimed)])
        term.at(2, .stored(untimed))
        #expect(term.fails(3, .init(isTimed: false)) == [.askForVerdict])
        #expect(term.rightUntil == .forever && !term.isAlone)
    }

    @Test("without a take-over by time, the owner delivers on, and voids only for another holder")
    func untimed() {
        var term = OwnerTerm(LinkRecord(term: 7, restore: 0), isStored: true, restore: 0)
        for time in [0, 29] { #expect(term.fails(time, .init(isTimed: false)) == []) }
        #expect(term.fails(30, .init(isTimed: false, hasOtherHolder: false)) == [])
        #expect(term.fails(30, .init(isTimed: false)).last == .askForVerdict)
        #expect(term.rightUntil == .forever)
    }

    @Test(
        "a take-over by time limits the right before the holder hears of it, and until it has confirmed the end"
    )
    func changingTerms() {
        var term = OwnerTerm.open(patience: nil)
        #expect(term.at(9, .calling(patience: .seconds(5))) == [.store(OwnerTerm.timed)])
        term.at(9, .stored(OwnerTerm.timed))
        term.at(10, .calling(patience: nil))
        #expect(term.rightUntil == second(14))
        #expect(term.answer(10, patience: nil) == [.store(LinkRecord(term: 7, restore: 0))])
        #expect(term.rightUntil == .forever)
    }

    @Test("a restored owner voids no term of a member")
    func restored() {
        var term = OwnerTerm(Self.voiding, isStored: true, restore: 1)
        for time in [0, 3600] { #expect(term.fails(time) == []) }
        #expect(term.at(3600, .step) == [.open])
        #expect(term.at(3600, .opened(zone: "")) == [.end(isVoid: false)])
    }

    @Test("after a take-over the owner has no right, and holds the mail only if the holder is gone")
    func takenOver() {
        var term = OwnerTerm.open()
        term.answer(1, CopyAnswer(state: .takenOver, term: 7))
        term.at(1, .pageDone(next: [4]))
        term.answer(1, CopyAnswer(state: .takenOver, term: 7))
        #expect(term.at(1, .step) == [.learnOfTakeOver(term: 7, cursor: [4])])
        #expect(term.fails(60, .init(isTimed: false)) == [])
        #expect(term.rightUntil == .longAgo)
        #expect(term.fails(60, .init(holder: .gone)) == [.holdMessages, .end(isVoid: true)])
    }

    @Test("a term without copies needs no void, and a node outside a cluster no verdict")
    func nothingToDecide() {
        var term = OwnerTerm.open()
        #expect(term.fails(60, .init(holder: .gone, hasCopies: false)) == [])
        #expect(term.fails(60, .init(holder: .gone, isAlone: true)) == [.end(isVoid: true)])
    }

    @Test("an owner that has left voids the term of a holder that could take over by time")
    func leave() {
        var (timed, untimed) = (OwnerTerm.open(), OwnerTerm.open(patience: nil))
        #expect(timed.at(0, .left).last == .askForVerdict)
        #expect(untimed.at(0, .left) == [])
    }

    @Test("an idle owner calls only while the holder has copies, or may be behind")
    func calls() {
        var term = OwnerTerm.open(patience: nil)
        #expect(!term.needsCall(hasCopies: false, terms: TakeOverTerms(), now: second(60)))
        #expect(term.needsCall(hasCopies: true, terms: TakeOverTerms(), now: second(1)))
        term.at(0, .holderMayBeBehind)
        term.at(
            0, .answered(CopyAnswer(state: .holding), sentAt: second(0), patience: nil, wasCurrent: false))
        #expect(term.needsCall(hasCopies: false, terms: TakeOverTerms(), now: second(0)))
    }

    @Test("an owner that gets a take-over by time tells the holder of its copies at once")
    func newTerms() {
        let terms = TakeOverTerms(patience: .seconds(5))
        let (untimed, timed) = (OwnerTerm.open(patience: nil), OwnerTerm.open())
        #expect(untimed.needsCall(hasCopies: true, terms: terms, now: second(0)))
        #expect(!untimed.needsCall(hasCopies: false, terms: terms, now: second(0)))
        #expect(!timed.needsCall(hasCopies: true, terms: terms, now: second(0)))
    }

    @Test(
        "in every order of four events, only the holder extends the right, and a voided term never runs again"
    )
    func everyOrder() {
        let answers = [
            CopyAnswer(state: .holding), CopyAnswer(state: .holding, wantsEnd: true),
            CopyAnswer(state: .closed),
            CopyAnswer(state: .takenOver, term: 7),
        ]
        let events: [OwnerTerm.Event] =
            answers.map { .answered($0, sentAt: second(3), patience: .seconds(5), wasCurrent: true) } + [
                .failed(.init()), .failed(.init(holder: .gone)), .failed(.init(isTimed: false)),
                .opened(zone: ""),
                .compareAgain, .pageDone(next: nil), .verdict(.takenOver, isHolderGone: false), .left,
            ]
        func isSafe(_ old: OwnerTerm, depth: Int) -> Bool {
            events.enumerated().allSatisfy { index, event in
                var new = old
                for action in new.at(3, event) {
                    if case .store(let record) = action { new.at(3, .stored(record)) }
                    if action == .askForVerdict, !new.record.isVoiding { return false }
                }
                guard index < 2 || new.rightUntil <= old.rightUntil else { return false }
                return !(new.record.isVoiding && new.isRunning)
                    && (depth == 1 || isSafe(new, depth: depth - 1))
            }
        }
        #expect(isSafe(.open(), depth: 4))
        #expect(isSafe(OwnerTerm(Self.voiding, isStored: true, restore: 0), depth: 4))
    }

    @Test("the copies are compared again after each start of the holder")
    func holderRestarts() {
        var term = OwnerTerm.open()
        #expect(term.answer(1, CopyAnswer(state: .holding, life: 2)) == [.beginComparison])
        term.at(1, .pageDone(next: nil))
        #expect(term.answer(2, CopyAnswer(state: .holding, life: 2)) == [] && term.state == .open)
    }
}
