import AdminProtocol
import FilterValues
import MailValues
import Synchronization

/// The exchange of cards over the members' encrypted links. A request is the caller's card, the answer the other's.
extension EtcdService {
    private static let call = "etcd.card"
    private static let pause = Duration.milliseconds(500)
    private static let timeout = Duration.seconds(2)
    /// A changed card is sent at once. An unchanged one is sent again after this time, in case an older one overtook it.
    private static let refresh = Duration.seconds(10)

    private typealias Sent = [NodeID: (card: EtcdCard, at: Timestamp)]

    func answerCalls() {
        seams.cluster.answer(Self.call) { [weak self] request, member throws(CallFailure) in
            guard let self, seams.isConfirmed() else { throw CallFailure("it is starting") }
            guard let card = EtcdCard(octets: request) else { throw CallFailure("the card is invalid") }
            do throws(EtcdFailure) {
                try change { $0.take(card, from: member.id.hex, wallTime: seams.wallTime()) }
            } catch { throw CallFailure("\(error)") }
            return current?.card.octets ?? []
        }
    }

    func exchangeCards() async {
        var sent = Sent()
        var loaded: String?
        while !Task.isCancelled {
            if let membership = seams.membership(), seams.isConfirmed() {
                do throws(EtcdFailure) {
                    var isInvolved = current != nil
                    if !isInvolved, loaded != membership.name {
                        isInvolved = try storedBook(of: membership) != nil
                    }
                    if isInvolved {
                        try await exchange(in: membership, &sent)
                    } else if state.withLock(\.problem) != nil {
                        note(problem: nil)
                    }
                    loaded = membership.name
                } catch { note(problem: "\(error)") }
            }
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func exchange(in membership: Membership, _ sent: inout Sent) async throws(EtcdFailure) {
        try change { _ in }
        guard let view = current else { return }
        let (now, isCandidate) = (seams.now(), view.card.role == .joining && view.card.generation == 0)
        sent = sent.filter { membership.members.contains($0.key) }
        let due = membership.members.filter { member in
            guard member != membership.node else { return false }
            // Two members that only use etcd need nothing from each other.
            let matters = view.card.role != .client || view.book.cards[member.hex]?.role ?? .client != .client
            guard let last = sent[member] else { return matters }
            return isCandidate || last.card != view.card || (matters && now - last.at >= Self.refresh)
        }
        let answers = await send(view.card, to: due)
        for case (let member, .success) in answers { sent[member] = (view.card, now) }
        let cards = Dictionary(uniqueKeysWithValues: answers.map { ($0.key.hex, try? $0.value.get()) })
        let founding = Founding(node: view.node, own: view.card, answers: cards)
        try change { book in
            for case (let node, let card?) in cards {
                book.take(card, from: node, wallTime: seams.wallTime())
            }
            if founding == .found, book.role == .joining, book.generation == 0 {
                book.found(after: .zero, wallTime: seams.wallTime(), salt: .random(in: 0..<1000))
            }
        }
        state.withLock { ($0.isFounding, $0.hasAsked) = (founding == .announce, true) }
        if isCandidate { note(problem: waitOfCandidate(answers)) }
    }

    private func waitOfCandidate(_ answers: [NodeID: Result<EtcdCard, CallFailure>]) -> String {
        let silent = seams.cluster.members.compactMap { member in
            if case .failure(let why) = answers[member.id] { "\(member.name) (\(why))" } else { nil }
        }
        guard !silent.isEmpty else { return "etcd is starting" }
        return "the first etcd needs an answer from every member; start, upgrade or evict "
            + silent.joined(separator: ", ")
    }

    private func send(
        _ card: EtcdCard, to members: Set<NodeID>
    ) async -> [NodeID: Result<EtcdCard, CallFailure>] {
        let request = card.octets
        return await withTaskGroup(of: (NodeID, Result<EtcdCard, CallFailure>).self) {
            [cluster = seams.cluster] group in
            for member in members {
                group.addTask {
                    do throws(CallFailure) {
                        let answer = try await cluster.call(
                            Self.call, on: member, request, timeout: Self.timeout)
                        guard let card = EtcdCard(octets: answer) else {
                            throw CallFailure("its card is invalid")
                        }
                        return (member, .success(card))
                    } catch { return (member, .failure(error)) }
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}
