import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import Pacing
import Synchronization
import Timers

/// The exchange of cards over the members' encrypted links. A request is the caller's card, the answer the other's.
/// A node that has no card yet sends an empty request.
extension EtcdService {
    private static let call = "etcd.card"
    private static let pause = Duration.milliseconds(500)
    private static let timeout = Duration.seconds(2)
    /// A changed card is sent at once. An unchanged one is sent again after this time, in case an older one overtook it.
    private static let refresh = Duration.seconds(10)
    /// Between further repeats.
    private static let refreshLater = Duration.seconds(3600)
    /// After a start, a member that is down delays etcd and its clients by this time.
    private static let firstAnswersLongest = Duration.seconds(4)

    private struct Exchange {
        let membership: String
        let began: Timestamp
        /// Whether the stored book has been looked for.
        var hasLoaded = false
        var sent: [NodeID: (card: EtcdCard, dueAt: Timestamp)] = [:]
    }

    func answerCalls() {
        seams.cluster.allowWitnesses(toCall: Self.call)
        seams.cluster.answer(Self.call) { [weak self] request, member async throws(CallFailure) in
            guard let self, seams.isConfirmed() else { throw CallFailure("it is starting") }
            guard !request.isEmpty else { return current?.card.octets ?? [] }
            guard let card = EtcdCard(octets: request) else { throw CallFailure("the card is invalid") }
            do {
                try await onDiskQueue { try self.change { $0.take(card, from: member.id.hex) } }
            } catch { throw CallFailure("\(error)") }
            return current?.card.octets ?? []
        }
    }

    /// Call it after a join. Until this node has the `EtcdPolicy`, its copies are not taken over by time.
    package func fetchPolicy() async {
        guard seams.isConfirmed() else { return }
        let cards = await send(nil, to: Set(seams.cluster.livingOthers))
            .compactMapValues { try? $0.get() }.filter { $0.value.policy != nil }
        guard !cards.isEmpty else { return }
        // If this fails, the members' next round of cards brings the policy.
        try? await onDiskQueue {
            try self.change { for (node, card) in cards { $0.take(card, from: node.hex) } }
        }
    }

    func exchangeCards() async {
        var last: Exchange?
        await repeating(every: Self.pause) {
            // Without a stored book, only a command or another member can bring a coordinator.
            if last?.hasLoaded == true, await !cardChanges.wait(until: { state.withLock { $0.view != nil } })
            {
                return
            }
            if let membership = seams.membership(), seams.isConfirmed() {
                var exchange =
                    last.flatMap { $0.membership == membership.name ? $0 : nil }
                    ?? Exchange(membership: membership.name, began: seams.now())
                do { try await round(&exchange, in: membership) } catch { note(problem: "\(error)") }
                last = exchange
            }
        }
    }

    private func round(_ exchange: inout Exchange, in membership: Membership) async throws {
        if !exchange.hasLoaded {
            try await onDiskQueue { try self.load(membership) }
            exchange.hasLoaded = true
            state.withLock { $0.hasLoaded = true }
            if current == nil { note(problem: nil) }
        }
        try await steer()
        guard let view = current else { return }
        let now = seams.now()
        exchange.sent = exchange.sent.filter { membership.members.contains($0.key) }
        let due = membership.members.filter { member in
            guard member != membership.node else { return false }
            // Two members that only use etcd need nothing from each other, unless the cluster chooses its coordinators.
            let matters =
                view.book.policy != nil || view.card.role != .client
                || view.book.cards[member.hex]?.role ?? .client != .client
            guard let last = exchange.sent[member] else { return matters }
            return view.book.isCandidate || last.card != view.card
                || (matters && last.dueAt <= now)
        }
        let answers = await send(view.card, to: due)
        for case (let member, .success) in answers {
            let isRepeat = exchange.sent[member]?.card == view.card
            exchange.sent[member] = (view.card, now + (isRepeat ? Self.refreshLater : Self.refresh))
        }
        for case (let member, .failure) in answers { exchange.sent[member]?.dueAt = now }
        let cards = Dictionary(uniqueKeysWithValues: answers.map { ($0.key.hex, try? $0.value.get()) })
        let founding =
            view.book.isCandidate ? Founding(node: view.node, own: view.card, answers: cards) : .wait
        let hasFormer = !Set(view.book.cards.keys).isSubset(of: membership.members.map(\.hex))
        if !cards.isEmpty || hasFormer || founding == .found {
            try await onDiskQueue { try self.take(cards, founds: founding == .found, after: view.card) }
        }
        let hasAsked = !cards.values.contains(nil) || now - exchange.began >= Self.firstAnswersLongest
        state.withLock { ($0.isFounding, $0.hasAsked) = (founding == .announce, $0.hasAsked || hasAsked) }
        if view.book.isCandidate { note(problem: waitOfCandidate(answers)) }
    }

    private func load(_ membership: Membership) throws(EtcdFailure) {
        guard try storedBook(of: membership) != nil else { return }
        try change { book in
            // The members may hear of this node's reset only now, and have used the old etcd so far.
            guard book.policy?.isAutomatic != true, book.startsAt != nil,
                book.hasPredecessor, !folder.hasData(of: book.generation)
            else {
                return
            }
            book.startsAt = (seams.wallTime() + settings.linger).milliseconds
        }
    }

    private func take(_ cards: [String: EtcdCard?], founds: Bool, after own: EtcdCard) throws(EtcdFailure) {
        try change { book in
            for (node, card) in cards {
                if let card {
                    book.take(card, from: node)
                } else {
                    book.cards[node]?.problem = "the node does not answer; see `chappe members`"
                }
            }
            guard founds, book.isCandidate, book.generation == own.generation else { return }
            book.found(
                after: book.generation == 0 ? .zero : successionWait, wallTime: seams.wallTime(),
                salt: .random(in: 0 ... .max))
        }
    }

    private func waitOfCandidate(_ answers: [NodeID: Result<EtcdCard, CallFailure>]) -> String {
        let silent = seams.cluster.voters.compactMap { member in
            if case .failure(let why) = answers[member.id] { "\(member.name) (\(why))" } else { nil }
        }
        guard !silent.isEmpty else { return "etcd is starting" }
        return "a new etcd needs an answer from every member; start, repair, upgrade or evict "
            + silent.joined(separator: ", ")
    }

    private func send(
        _ card: EtcdCard?, to members: Set<NodeID>
    ) async -> [NodeID: Result<EtcdCard, CallFailure>] {
        let request = card?.octets ?? []
        let answers = await seams.cluster.call(Self.call, onEach: members, request, timeout: Self.timeout)
        return answers.mapValues { answer in
            answer.flatMap { octets in
                EtcdCard(octets: octets).map { .success($0) } ?? .failure(CallFailure("its card is invalid"))
            }
        }
    }
}
