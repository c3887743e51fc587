import DequeModule
import MailValues
import Testing

@testable import QueueCopies

@Suite("An owner's messages and holders")
struct OwnerStateTests {
    private let ids = (0..<5).map { QueueID(high: 1, low: $0) }
    /// The first holder has copies of the first three messages.
    private var state = OwnerState()

    init() {
        (state.isLoaded, state.isActive) = (true, true)
        state.links = zip(1..., ["east", "west"]).map {
            HolderLink(holder: .numbered($0), term: .open(zone: $1), wasCompared: true)
        }
        for id in ids[..<3] { state.set(id, to: CopyEntry(link: 0, .synced, .idle)) }
    }

    private mutating func commit(_ effect: CommitEffect) {
        state.name(effect.accepted, zone: "", now: second(0))
        _ = state.committed(effect, isStored: true, Countdown(copies: 0) { _ in })
    }

    @Test("the right to a message depends on its holder only once it was sent")
    mutating func right() {
        #expect(OwnerState().rightUntil(ids[0]) == .longAgo)
        commit(CommitEffect(accepted: [ids[3]]))
        #expect(state.rightUntil(ids[3]) == nil && !state.isAllCopied)
        #expect(state.begin(.init(id: ids[3]), on: 1) == .unsent(isSure: false))
        #expect(state.rightUntil(ids[3]) == second(5))
    }

    @Test("no delivery begins while all holders are silent, until the right ends")
    mutating func cutOff() {
        #expect(!state.risksRepeat(of: ids[0], now: second(1)))
        state.links[0].term.at(1, .calling(patience: .seconds(5)))
        #expect((1...4).map { state.risksRepeat(of: ids[0], now: second($0)) } == [false, true, true, false])
        #expect(!state.risksRepeat(of: ids[4], now: second(2)))
        state.links[1].term.answer(2)
        #expect(!state.risksRepeat(of: ids[0], now: second(2)))
        state.links[0].term.answer(2)
        #expect(!state.risksRepeat(of: ids[0], now: second(3)))
    }

    @Test("mail with a parked holder waits if another holder is late")
    mutating func cutOffWhileParked() {
        state.links[0].term.answer(0, CopyAnswer(state: .holding, parkedFor: .seconds(120)))
        for index in 0...1 {
            state.links[index].term.at(1, .calling(patience: .seconds(5)))
            #expect(state.risksRepeat(of: ids[0], now: second(2)) == (index == 1))
        }
    }

    @Test("deliveries do not wait for a holder that is always slow, or that takes nothing over by time")
    mutating func notCutOff() {
        let answer = CopyAnswer(state: .holding)
        state.links[0].term.at(
            1, .answered(answer, sentAt: second(0), patience: .seconds(5), wasCurrent: true))
        state.links[0].term.at(1, .calling(patience: .seconds(5)))
        #expect(!state.risksRepeat(of: ids[0], now: second(3)))
        state.links[0].term = .open(patience: nil)
        state.links[0].term.at(1, .calling(patience: nil))
        #expect(!state.risksRepeat(of: ids[0], now: second(3)))
    }

    @Test("the end of a message waits for the copy of its bounce")
    mutating func bounce() {
        commit(CommitEffect(accepted: [ids[3]], removed: [ids[0]]))
        #expect(state.links[0].later.isEmpty)
        state.written([CopyOperation(kind: .put, id: ids[3])], refused: [], on: 1, now: second(0))
        #expect(state.links[0].later == [ids[0]] && state.isAllCopied)
    }

    @Test("a refused copy goes to another holder")
    mutating func refusal() {
        commit(CommitEffect(accepted: [ids[3]]))
        state.written([CopyOperation(kind: .put, id: ids[3])], refused: [ids[3]], on: 1, now: second(0))
        #expect(state.nameBare(zone: "", now: second(0)) == [ids[3]])
        #expect(state.links.map(\.tally) == [.init(all: 4, missing: 1, unsure: 1), .init()])
    }

    @Test("another zone counts more than fewer copies, and require accepts no other holder")
    mutating func zones() {
        #expect(state.chooseLink(zone: "west", isStrict: true, now: second(0)) == 0)
        state.links[0].term.fails(0)
        #expect(state.chooseLink(zone: "west", isStrict: true, now: second(0)) == nil)
        #expect(state.chooseLink(zone: "west", isStrict: false, now: second(0)) == 1)
    }

    @Test("a member on a detour gets new copies if the other one is drained or in the owner's zone")
    mutating func detour() {
        state.onDetour = [state.links[1].holder]
        #expect(state.chooseLink(zone: "", isStrict: false, now: second(0)) == 0)
        #expect(state.goodLink(to: state.links[1].holder, zone: "", now: second(0)) == nil)
        #expect(state.chooseLink(zone: "east", isStrict: false, now: second(1)) == 1)
        state.drained = [state.links[0].holder]
        #expect(state.chooseLink(zone: "", isStrict: false, now: second(2)) == 1)
    }

    @Test("a comparison sends what differs or is missing, and yields only what the owner does not have")
    mutating func comparison() {
        state.links[0].wasCompared = false
        state.beginComparison(0)
        let page = CopyAnswer(state: .holding, ids: [ids[0], ids[1], ids[3], ids[4]], digests: [1, 1, 1, 1])
        state.compare(page, with: [1, 2, 1, nil], on: 0, now: second(0))
        #expect(state.links[0].later == [ids[1], ids[2]])
        #expect(state.links[0].strays.map(\.kind) == [.drop, .yield])
    }

    @Test("a later comparison drops the copy of a finished message, but no receipt")
    mutating func laterComparison() {
        state.beginComparison(0)
        let page = CopyAnswer(state: .holding, ids: [ids[3], ids[4]], digests: [1, 0])
        state.compare(page, with: [nil, nil], on: 0, now: second(0))
        #expect(state.links[0].strays.map(\.kind) == [.drop, .yield])
    }

    @Test("old mail is sent only within a promise")
    mutating func promise() {
        commit(CommitEffect(changed: [ids[0], ids[1]]))
        #expect(state.links[0].takeJobs(atMost: 1, now: second(3)).count == 0)
        #expect(state.links[0].takeJobs(atMost: 1, now: second(0)).map(\.id) == [ids[0]])
    }

    @Test("a change is unconfirmed while it is being sent")
    func changeInFlight() {
        var link = state.links[0]
        #expect(!link.hasUnconfirmedChanges)
        link.later = [ids[0]]
        #expect(link.takeJobs(atMost: 1, now: second(0)).count == 1)
        #expect(link.later.isEmpty && link.hasUnconfirmedChanges)
    }

    @Test("an ended term is announced once, when its unfinished messages have new copies")
    mutating func nextTerm() {
        commit(CommitEffect(removed: [ids[0], ids[1]]))
        _ = state.beginTerm(LinkRecord(term: 8, endedTerm: 7, restore: 0), on: 0)
        state.isBareComplete = true
        #expect(state.nameBare(zone: "", now: second(0)) == [ids[2]])
        #expect(state.takeReplacedTerms().count == 0)
        state.handle(.confirmed, for: ids[2])
        #expect(state.takeReplacedTerms().map(\.term) == [7])
        #expect(state.takeReplacedTerms().count == 0)
    }

    @Test("a lapse lists finished and held messages once, and no failed attempt")
    mutating func lapse() throws {
        state.links[0].term.fails(0)
        commit(CommitEffect(changed: [ids[0]]))
        #expect(state.lapse(of: 0, now: second(1))?.lapse == nil)
        commit(CommitEffect(changed: [ids[1]], removed: [ids[2]], awaited: [ids[1]]))
        let (lapse, reported) = try #require(state.lapse(of: 0, now: second(1)))
        #expect(lapse.missed == MissedChanges(finished: [ids[2]], altered: [ids[1]]) && !lapse.isPartial)
        state.links[0].reported = reported
        #expect(state.lapse(of: 0, now: second(2))?.lapse == nil)
    }

    @Test("a lapse is partial if it is too long, or began in an earlier process", arguments: [true, false])
    mutating func partialLapse(isLong: Bool) {
        state.links[0].term.fails(0)
        state.links[0].wasCompared = isLong
        for low in 0...(isLong ? Lapse.messagesMost : 0) {
            state.set(QueueID(high: 2, low: UInt64(low)), to: CopyEntry(link: 0, .finished, .due))
        }
        #expect(state.lapse(of: 0, now: second(1))?.lapse.isPartial == true)
    }
}
