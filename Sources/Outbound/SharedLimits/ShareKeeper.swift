import AdminProtocol
import ClusterInterface
import ClusterSharing
import Delivery
import MailValues
import Pacing
import QueueEngine
import Services
import Synchronization
import Timers

/// Keeps the `ShareBook` in step with the members, stores it, and exchanges the confirmations.
final class ShareKeeper: Sendable {
    /// The request is the sorted ids of the members. The answer is the confirmed period in decimal, or 0.
    static let call = "shares.confirm"
    private static let interval = Duration.milliseconds(500)
    private static let timeout = Duration.seconds(2)
    /// A change of members normally takes about a second.
    private static let blockedQuiet = Duration.seconds(10)

    private struct State {
        /// On disk, and in force.
        var stored: ShareBook?
        var blockedSince: Timestamp?
        var blocking: [NodeID] = []
    }

    private let seams: Coordinator.Seams
    private let counts: CountKeeper
    /// Nil if the limits never come from the cluster's own etcd.
    private let source: SourceKeeper?
    private let absences: AbsenceKeeper?
    private let state = Mutex(State())

    init(_ seams: Coordinator.Seams, source: SourceKeeper? = nil, absences: AbsenceKeeper? = nil) {
        (self.seams, self.source, self.absences) = (seams, source, absences)
        counts = CountKeeper(seams)
        seams.cluster.answer(CountKeeper.call) { [weak self] request, _ in
            guard let self, let book = bookInForce(for: request) else { return [] }
            return counts.report(under: book)
        }
        seams.cluster.answer(Self.call) { [weak self] request, _ in
            Array("\(self?.confirmation(of: request) ?? 0)".utf8)
        }
    }

    /// Puts the stored shares in force.
    func start() -> ShareBook {
        source?.start()
        counts.load()
        let (own, members) = seams.cluster.admitted
        var book = ShareBook(own: own, members: members)
        let failure = seams.context.store.readRecords(under: ShareBook.noteKey) { key, note in
            guard key == ShareBook.noteKey else { return }
            let stored = ShareBook(note: note)
            book = stored ?? ShareBook(own: own, members: [])
            if stored == nil { throw RecordError.malformed }
        }
        // Like a new member, the node waits for all confirmations.
        if failure != nil { book = ShareBook(own: own, members: []) }
        follow(&book)
        return book
    }

    func run(_ start: ShareBook) async {
        var book = start
        await repeating(every: Self.interval) {
            await absences?.step()
            follow(&book)
            await source?.step(&book, counts: counts)
            await store(book)
            // Without limits nothing depends on the answers, and a call would open a link.
            if !book.unconfirmed.isEmpty, seams.dispatcher.hasShares { await ask(&book) }
            await counts.fetch(under: book)
            let (now, blocking) = (seams.clock.now, seams.dispatcher.hasShares ? book.blocking : [])
            state.withLock {
                ($0.blockedSince, $0.blocking) = (blocking.isEmpty ? nil : $0.blockedSince ?? now, blocking)
            }
        }
    }

    var problems: [NodeStatus.Problem] {
        [source?.problem ?? unconfirmedProblem ?? earlierCountsProblem ?? noHolderProblem].compactMap { $0 }
    }

    private static func text(_ providers: [String]) -> String {
        providers[0] + (providers.count > 1 ? " and \(providers.count - 1) more providers" : "")
    }

    private var noHolderProblem: NodeStatus.Problem? {
        let providers = seams.dispatcher.providersWithoutHolder.sorted()
        guard let first = providers.first else { return nil }
        return .init(
            .degraded,
            "mail to \(Self.text(providers)) waits, because each member with a share of the limits is down, drained or full",
            advice: "`chappe dest show \(first)` names these members; start or undrain one")
    }

    private var earlierCountsProblem: NodeStatus.Problem? {
        let providers = seams.dispatcher.providersAwaitingEarlierCounts.sorted()
        guard let first = providers.first else { return nil }
        return .init(
            .degraded,
            "this node sends no mail to \(Self.text(providers)) "
                + "for up to one period of the rate, because another member had its share before, and has used it up or never reported its count",
            advice: "`chappe dest resume \(first)` on this node sends now, which can exceed the rate once")
    }

    private var unconfirmedProblem: NodeStatus.Problem? {
        let (since, blocking) = state.withLock { ($0.blockedSince, $0.blocking) }
        guard let since, seams.clock.now - since >= Self.blockedQuiet else { return nil }
        let names = seams.cluster.members.filter { blocking.contains($0.id) }.map(\.name).joined(
            separator: ", ")
        return .init(
            .degraded,
            "mail to providers with limits is slowed or stopped: the new list of members is not confirmed by \(names)",
            advice:
                "start or upgrade each of these nodes, or run `chappe force-leave` if one is gone for good")
    }

    private func follow(_ book: inout ShareBook) {
        let (own, members) = seams.cluster.admitted
        book.adopt(own: own, members: members, wallTime: seams.clock.wallTime)
        var shares = book.shares
        for member in seams.cluster.members { shares?.names[member.id] = member.name }
        shares?.earlierUse = counts.earlierUse(under: book)
        seams.dispatcher.adopt(shares)
    }

    private func store(_ book: ShareBook) async {
        guard state.withLock({ $0.stored?.hasSameNote(as: book) != true }) else { return }
        let note = QueueChange.note(key: ShareBook.noteKey, value: book.note)
        let isStored = (try? await seams.context.store.commit([note])) != nil
        state.withLock { $0.stored = isStored ? book : nil }
    }

    private func ask(_ book: inout ShareBook) async {
        let request = book.members.flatMap(\.octets)
        let answers = await seams.cluster.call(
            Self.call, onEach: book.unconfirmed, request, timeout: Self.timeout)
        for case (let member, .success(let answer)) in answers {
            if let period = Int64(String(decoding: answer, as: UTF8.self)) {
                book.confirm(period, by: member)
            }
        }
        follow(&book)
    }

    private func bookInForce(for members: [UInt8]) -> ShareBook? {
        guard let book = state.withLock({ $0.stored }), book.members.flatMap(\.octets) == members,
            // Before that, the counts of the previous process may not be loaded.
            seams.dispatcher.hasLoadedPace
        else { return nil }
        return book
    }

    private func confirmation(of members: [UInt8]) -> Int64 {
        guard source?.allowsShares != false, let book = bookInForce(for: members) else { return 0 }
        return book.confirmation(
            by: seams.dispatcher.pacer, now: seams.clock.now, wallTime: seams.clock.wallTime)
    }
}
