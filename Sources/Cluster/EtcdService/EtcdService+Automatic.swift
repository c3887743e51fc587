import AdminProtocol
import ClusterInterface
import MailValues
package import Pacing
import Synchronization

/// The etcd that a cluster of three or more runs without being asked.
extension EtcdService {
    /// Longer than an election, or the restarts for a new member's certificate.
    static let cutOffAfter = Duration.seconds(8)
    /// etcd takes 130 MB at once, and must not take the last space from the queue.
    static let freeOctetsLeast = 512 << 20
    private static let departureLongest = Duration.seconds(5)

    /// Whether the cluster has three members or more, and has chosen to run etcd by itself.
    ///
    /// † It is right from the start. Otherwise this node's first calls would tell its holders not to take over by time.
    package var isAutomatic: Bool {
        if !state.withLock(\.hasLoaded), let book = bookAtStart {
            return census(of: book, cards: book.cards)?.isAutomatic ?? false
        }
        return census?.isAutomatic ?? false
    }

    /// Whether the automatic etcd is complete, and has answered this node lately.
    package var isReady: Bool {
        guard let census, census.isAutomatic, view != nil else { return false }
        return census.voters.count >= EtcdCensus.coordinatorCount
            && state.withLock { $0.unservedSince == nil }
    }

    /// Nil while the node starts.
    package var serviceability: EtcdServiceability? {
        guard seams.membership() != nil else { return .unusable }
        guard seams.isConfirmed(), state.withLock(\.hasLoaded) else { return nil }
        guard let census else { return .unusable }
        return view == nil ? nil : census.serviceability
    }

    /// Call it after `chappe init`. Only a new cluster is automatic without a command.
    package func clusterFounded() async {
        guard !declines, kind != .none else { return }
        do { try await onDiskQueue { try self.change { $0.choose(isAutomatic: true) } } } catch {
            seams.log("etcd-failed", "\(error); mend that, then run `chappe coordinator auto`")
        }
    }

    /// Call it when a node that has left joins again. It may then be chosen as a coordinator.
    package func clusterRejoined() async {
        try? await onDiskQueue { try self.change { if $0.wish == false { $0.wish = nil } } }
    }

    /// Gives up this node's vote before it leaves the cluster. If that fails, the others remove it afterwards.
    package func depart() async {
        guard current?.card.mayVote == true else { return }
        try? await onDiskQueue { try self.change { ($0.role, $0.wish) = (.leaving, false) } }
        let deadline = ContinuousClock.now + Self.departureLongest
        while current?.card.role == .leaving, .now < deadline, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(100))
        }
    }

    var declines: Bool { !settings.endpoints.isEmpty }

    var census: EtcdCensus? { current.flatMap { census(of: $0.book, cards: $0.cards) } }

    private func census(of book: EtcdBook, cards: [String: EtcdCard]) -> EtcdCensus? {
        guard let membership = seams.membership(), membership.name == book.membership else { return nil }
        let (steward, now) = (state.withLock(\.steward), seams.now())
        let members = seams.cluster.voters.filter { membership.members.contains($0.id) }.map { member in
            let node = member.id.hex
            return EtcdCensus.Member(
                node: node, name: member.name, isAlive: member.isAlive,
                isLongDown: !member.isAlive && steward.isLongDown(node, now: now),
                isWitness: member.isWitness,
                card: cards[node])
        }
        return EtcdCensus(members: members, generation: book.generation, policy: book.policy)
    }

    /// It looks at the disk.
    func traits(for book: EtcdBook) -> EtcdCard.Traits {
        let lacksSpace = book.role == .client && folder.freeOctets < Self.freeOctetsLeast
        return EtcdCard.Traits(
            declines: declines, insists: kind == .etcd && !declines,
            obstacle: obstacle
                ?? (lacksSpace ? "its disk has less than \(Self.freeOctetsLeast >> 20) MB free" : nil),
            wish: book.wish, zone: seams.zone, needsCommand: kind == .none)
    }

    func steer() async throws {
        guard let view, let census else { return }
        let now = seams.now()
        guard
            let action = state.withLock({
                $0.steward.action(of: view.node, as: view.card.role, in: census, now: now)
            })
        else { return }
        if action == .refound { seams.log("etcd-reset", "its quorum is lost") }
        if action != .become(.client), action != .become(.leaving) { note(problem: "etcd is starting") }
        try await onDiskQueue {
            try self.change { book in
                guard (book.role, book.generation) == (view.card.role, view.card.generation) else { return }
                switch action {
                case .become(let role):
                    if role == .joining, view.sharesAddress { book.port = self.sparePort }
                    book.role = role
                case .refound:
                    book.found(after: .zero, wallTime: self.seams.wallTime(), salt: .random(in: 0 ... .max))
                }
            }
        }
    }

    /// Returns whether the node has moved to other ports, because another program has its own.
    func avoidTakenPorts(_ view: EtcdView) throws(EtcdFailure) -> Bool {
        guard view.book.port != nil || view.sharesAddress, let address = IPAddress(view.card.address),
            EtcdPorts.areTaken(view.card.port, on: address)
        else { return false }
        try change { $0.port = sparePort }
        return true
    }

    private var sparePort: UInt16? { seams.membership().map { EtcdPorts.pick(on: $0.address) } }

    /// How long an etcd that replaces another waits before it starts.
    ///
    /// Connections that the old one has granted end within `linger`. The members of an automatic cluster wait for those
    /// themselves, and only if one of them is down.
    var successionWait: Duration {
        census.map { $0.policy?.isAutomatic == true && $0.objector == nil } == true ? .zero : settings.linger
    }
}
