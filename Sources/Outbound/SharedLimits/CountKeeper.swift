import ClusterInterface
import ClusterSharing
import Delivery
import MailValues
import Pacing
import QueueEngine
import Services
import Synchronization

/// Fetches and stores the `MemberCounts` all the time, because a member can die at any moment.
final class CountKeeper: Sendable {
    /// The request is the sorted ids of the members. The answer is empty if the member uses another list.
    static let call = "shares.counts"
    /// A round calls this many members, in turns.
    private static let callsPerRound = 4
    private static let timeout = Duration.seconds(2)

    private struct State {
        var counts = MemberCounts()
        /// The list for which `reported` and `earlierUse` hold.
        var members: [NodeID] = []
        var reported: Set<NodeID> = []
        var earlierUse: MemberShares.EarlierUse?
        var turn = 0
    }

    private let seams: Coordinator.Seams
    private let state = Mutex(State())

    init(_ seams: Coordinator.Seams) { self.seams = seams }

    func load() {
        _ = seams.context.store.readRecords(under: MemberCounts.noteKey) { _, note in
            guard let counts = MemberCounts(note: note, ahead: seams.clock.ahead, now: seams.clock.now) else {
                throw RecordError.malformed
            }
            state.withLock { $0.counts = counts }
        }
    }

    func earlierUse(under book: ShareBook) -> MemberShares.EarlierUse? {
        state.withLock {
            book.isChanging && book.blocking.isEmpty && $0.members == book.members ? $0.earlierUse : nil
        }
    }

    func useOfDeparted(under book: ShareBook) -> PriorUse { state.withLock { $0.counts }.useOfDeparted(book) }

    func report(under book: ShareBook) -> [UInt8] {
        let (now, counts) = (seams.clock.now, state.withLock { $0.counts })
        return counts.report(of: seams.dispatcher.pacer, book, now: now).note(
            ahead: MemberCounts.aheadInCalls(now: now))
    }

    func fetch(under book: ShareBook) async {
        guard seams.dispatcher.hasLoadedPace, seams.dispatcher.pacer.sharesLongRates else {
            return state.withLock { ($0.reported, $0.earlierUse) = ([], nil) }
        }
        var next = state.withLock { $0 }
        if next.members != book.members { next = State(counts: next.counts, members: book.members) }
        let others = book.members.filter { $0 != book.own }
        let asked = others.indices.prefix(Self.callsPerRound).map { others[(next.turn + $0) % others.count] }
        next.turn += asked.count
        let answers = await seams.cluster.call(
            Self.call, onEach: asked, book.members.flatMap(\.octets), timeout: Self.timeout)
        let now = seams.clock.now
        var hasGrown = false
        var reports: [MemberCounts] = []
        for case (let member, .success(let answer)) in answers {
            guard
                let report = MemberCounts(note: answer, ahead: MemberCounts.aheadInCalls(now: now), now: now)
            else {
                continue
            }
            if next.counts.merge(report, now: now) { hasGrown = true }
            next.reported.insert(member)
            reports.append(report)
        }
        // A member that has not confirmed may still send with grants from etcd.
        next.reported.subtract(book.blocking)
        next.counts.forgetOld(book, now: now)
        seams.dispatcher.adopt(WarmUpUse(reports, next.counts, own: book.own, now: now))
        let isNeeded = book.isChanging && next.reported.isSuperset(of: others)
        next.earlierUse = isNeeded ? next.counts.earlierUse(for: seams.dispatcher.pacer, book, now: now) : nil
        state.withLock { [next] in $0 = next }
        guard hasGrown else { return }
        let note = next.counts.note(ahead: seams.clock.ahead)
        try? await seams.context.store.commit([.note(key: MemberCounts.noteKey, value: note)])
    }
}
