import AdminProtocol
package import ClusterInterface
import Dispatch
import FilterValues
package import MailValues
package import Pacing
import Synchronization
import Threads
import Timers

/// The etcd that the cluster runs itself. Every member has this service; on a coordinator it also runs the program.
///
/// It writes no file and calls no member until the cluster is automatic or has a coordinator.
package final class EtcdService: Sendable {
    /// A node's place in its cluster.
    package struct Membership: Sendable, Equatable {
        let cluster: String
        let node: NodeID
        let address: IPAddress
        /// All members that have not left.
        let members: Set<NodeID>

        package init(cluster: String, node: NodeID, address: IPAddress, members: Set<NodeID>) {
            (self.cluster, self.node, self.address, self.members) = (cluster, node, address, members)
        }
    }

    package struct Seams: Sendable {
        let cluster: any ClusterAccess
        let now: @Sendable () -> Timestamp
        let wallTime: @Sendable () -> Timestamp
        /// Nil outside a cluster.
        package var membership: @Sendable () -> Membership? = { nil }
        /// False until the members have confirmed that this node is no clone of another.
        package var isConfirmed: @Sendable () -> Bool = { true }
        package var zone: String?
        /// Whether some mail of this node needs grants from etcd now.
        package var needsGrants: @Sendable () -> Bool = { false }
        package var log: @Sendable (_ state: String, _ detail: String?) -> Void = { _, _ in }

        package init(
            cluster: any ClusterAccess, now: @escaping @Sendable () -> Timestamp,
            wallTime: @escaping @Sendable () -> Timestamp
        ) { (self.cluster, self.now, self.wallTime) = (cluster, now, wallTime) }
    }

    private static let tick = Duration.milliseconds(250)
    private static let ticksIdle = 8

    struct State {
        /// Nil until this node has a book.
        var view: EtcdView?
        var problem: (text: String, since: Timestamp)?
        var unreachable: [String: UInt16] = [:]
        var isFounding = false
        /// A node that was away first learns whether its etcd has been replaced.
        var hasAsked = false
        /// Whether the stored book has been looked for.
        var hasLoaded = false
        /// Since when the voters give this node no answer with a quorum.
        var unservedSince: Timestamp?
        var steward = EtcdSteward()
    }

    let settings: EtcdSettings
    let kind: CoordinatorKind
    let seams: Seams
    let folder: EtcdFolder
    let port: UInt16?
    /// It stands in for the book that `run` loads once the members have confirmed this node.
    let bookAtStart: EtcdBook?
    let state = Mutex(State())
    /// Held while files are written, so that readers of `state` never wait for the disk.
    private let writing = Mutex(())
    /// Tasks write files here, because a sync must not block their threads.
    private let diskQueue = DispatchQueue(label: "etcd-files")
    private let stopping = Atomic(false)
    private let viewChanges = Wakeup()
    let cardChanges = Wakeup()

    package init(
        _ settings: EtcdSettings, kind: CoordinatorKind, dataDirectory: String, clusterPort: UInt16,
        _ seams: Seams
    ) {
        (self.settings, self.kind, self.seams) = (settings, kind, seams)
        folder = EtcdFolder(path: dataDirectory + "/etcd")
        port = EtcdPorts.usual(after: clusterPort)
        bookAtStart = try? folder.readBook()
        answerCalls()
    }

    /// Cancel it after the last use of etcd. The supervisor's thread starts when the node has a book.
    package func run() async {
        async let exchanging: Void = exchangeCards()
        guard await viewChanges.wait(until: { state.withLock { $0.view != nil } }) else { return }
        await withTaskCancellationHandler {
            _ = await WorkerThread.run(name: "etcd-supervisor") { self.supervise() }
        } onCancel: {
            stopping.store(true, ordering: .releasing)
        }
        await exchanging
    }

    /// How a client reaches this etcd. The version changes with the content of the files.
    package var access: (settings: EtcdSettings, version: Int, generation: Int64) {
        var access = settings
        guard let view else { return (access, 0, 0) }
        access.endpoints = (view.card.mayVote ? [view.card.clientURL] : []) + otherEndpoints(view)
        (access.authoritiesFile, access.certificateFile) = (folder.trustFile, folder.ownFile)
        access.keyFile = folder.ownFile
        return (access, view.trust.hashValue, view.book.generation)
    }

    /// Without those on a detour, because the connections to etcd take none.
    func livingVoters(_ view: EtcdView) -> [String: EtcdCard] {
        voters(view) { $0.isAlive && !$0.isOnDetour }
    }

    func voters(_ view: EtcdView, where isMeant: (MemberIdentity) -> Bool) -> [String: EtcdCard] {
        let ids = Set(seams.cluster.voters.filter(isMeant).map(\.id.hex))
        return view.book.cards.filter {
            $1.mayVote && $1.generation == view.book.generation && ids.contains($0)
        }
    }

    /// A request to a member that is down costs a time-out, so those are tried only if no other is left.
    func otherEndpoints(_ view: EtcdView) -> [String] {
        let living = livingVoters(view).values.map(\.clientURL).sorted()
        return living.isEmpty ? view.book.voters.map(\.clientURL) : living
    }

    /// Rises when an empty etcd replaces the last one. It is 0 before the first.
    package var generation: Int64 { state.withLock { $0.view?.book.generation ?? 0 } }

    var isStopping: Bool { stopping.load(ordering: .acquiring) }

    /// Nil outside a cluster, and until this node has a book.
    var current: EtcdView? {
        guard let membership = seams.membership() else { return nil }
        return state.withLock { state in
            guard var view = state.view, view.book.membership == membership.name else { return nil }
            view.card.isFounding = state.isFounding
            view.card.traits?.isCutOff =
                state.unservedSince.map { seams.now() - $0 >= Self.cutOffAfter } ?? false
            view.card.unreachable = state.unreachable
            guard view.card.role != .client else { return view }
            view.card.problem = state.problem?.text
            return view
        }
    }

    /// What the supervisor and the clients may act on.
    var view: EtcdView? { state.withLock(\.hasAsked) && seams.isConfirmed() ? current : nil }

    private func supervise() {
        var supervisor = EtcdSupervisor(self)
        while !isStopping {
            let book = view?.book
            for _ in 0..<(supervisor.round() ? 1 : Self.ticksIdle) where !isStopping {
                WorkerThread.nap(Self.tick)
                if view?.book != book { break }
            }
        }
        supervisor.stop()
    }

    func note(problem: String?) {
        let (text, now) = (problem?.printable(limit: EtcdCard.problemOctetsLongest), seams.now())
        state.withLock { state in state.problem = text.map { ($0, state.problem?.since ?? now) } }
    }

    func note(isServed: Bool) {
        let now = seams.now()
        state.withLock { $0.unservedSince = isServed ? nil : $0.unservedSince ?? now }
    }

    func note(unreachable: [String: UInt16]) { state.withLock { $0.unreachable = unreachable } }

    /// Does nothing if a command or another member has changed the role or the generation since `card`.
    func become(_ role: CoordinatorRole, after card: EtcdCard) throws(EtcdFailure) {
        try change { book in
            if (book.role, book.generation) == (card.role, card.generation) {
                (book.role, book.startsAt) = (role, nil)
            }
        }
    }

    // MARK: Storage

    /// Changes the book, and drops the cards of former members. The result is on disk before anybody sees it.
    func change(repairsFiles: Bool = false, _ change: (inout EtcdBook) -> Void) throws(EtcdFailure) {
        try writing.withLock { _ throws(EtcdFailure) in
            guard let membership = seams.membership() else { throw EtcdFailure("this node is in no cluster") }
            let old = current
            var book =
                (old == nil ? try storedBook(of: membership) : old?.book)
                ?? EtcdBook(membership: membership.name)
            let (role, generation) = (book.role, book.generation)
            change(&book)
            if book.role == .client { (book.startsAt, book.seats) = (nil, nil) }
            let port = book.port ?? self.port ?? EtcdPorts.pick(on: membership.address)
            if self.port == nil { book.port = port }
            let members = Set(membership.members.map(\.hex))
            book.cards = book.cards.filter { members.contains($0.key) && $0.key != membership.node.hex }
            let address = "\(membership.address)"
            let kept = old?.card.address == address && !repairsFiles ? old?.card.certificate : nil
            let certificate = if let kept { kept } else { try folder.certificate(for: address) }
            let card = EtcdCard(
                role: book.role, address: address, port: port, certificate: certificate,
                generation: book.generation, startsAt: book.startsAt, traits: traits(for: book),
                policy: book.policy, seats: book.seats)
            var view = EtcdView(node: membership.node.hex, card: card, book: book)
            view.removalCount = (old?.removalCount ?? 0) + (role != .client && book.role == .client ? 1 : 0)
            if repairsFiles || view.trust != old?.trust {
                try folder.write(Array(view.trust.utf8), to: folder.trustFile)
            }
            if repairsFiles || book.durable != old?.book.durable { try folder.write(book.durable) }
            state.withLock { $0.view = view }
            viewChanges.request()
            cardChanges.request()
            if book.generation != generation { seams.log("etcd-generation", "\(book.generation)") }
            if book.role != role { seams.log("etcd-role", book.role.rawValue) }
        }
    }

    func onDiskQueue<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            diskQueue.async { continuation.resume(with: Result { try work() }) }
        }
    }

    func storedBook(of membership: Membership) throws(EtcdFailure) -> EtcdBook? {
        try folder.readBook().flatMap { $0.membership == membership.name ? $0 : nil }
    }
}

extension EtcdService.Membership {
    var name: String { "\(cluster) \(node.hex)" }
}

/// The book, with this node's own card.
struct EtcdView: Sendable {
    let node: String
    var card: EtcdCard
    let book: EtcdBook
    /// The certificates of all members.
    let trust: String
    /// How often this process has stopped being a coordinator. It can be one again before the supervisor's next round.
    var removalCount = 0

    init(node: String, card: EtcdCard, book: EtcdBook) {
        (self.node, self.card, self.book) = (node, card, book)
        trust = (book.cards.values.map(\.certificate) + [card.certificate]).sorted().joined()
    }

    var cards: [String: EtcdCard] { book.cards.merging([node: card]) { $1 } }

    var sharesAddress: Bool { book.cards.values.contains { $0.address == card.address } }

    var setup: EtcdProcess.Setup {
        .init(
            name: EtcdMember.name(of: node), clientURL: card.clientURL, peerURL: card.peerURL,
            generation: book.generation, trust: trust)
    }
}
