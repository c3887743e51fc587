import MailValues
import Pacing

/// One node of a `LimitWorld`. It does what delivery and the coordinator's shells do.
final class Sender {
    let id: NodeID
    var hasMail = true
    var frozenUntil = Timestamp(milliseconds: 0)
    /// It reaches neither etcd nor the other members, but still the provider.
    var cutUntil = Timestamp(milliseconds: 0)

    private unowned let world: LimitWorld
    private var downUntil: Timestamp?
    private var pacer = Pacer(PaceSettings())
    /// When the message on each connection ends.
    private var connections: [Timestamp] = []

    private var book: ShareBook?
    private var storedBook: ShareBook?
    /// Confirmations on their way.
    private var answers: [(member: NodeID, period: Int64)] = []

    private var machine: GrantMachine?
    private var storedLease: Int64?
    private var pending: (answer: GrantMachine.Answer, at: Timestamp)?

    init(_ id: NodeID, in world: LimitWorld) { (self.id, self.world) = (id, world) }

    var connectionCount: Int { connections.count }
    var isRunning: Bool { downUntil == nil && frozenUntil <= now }
    private var isReachable: Bool { isRunning && cutUntil <= now }
    private var now: Timestamp { world.now }

    func start(isNew: Bool) {
        var settings = PaceSettings()
        settings.limits[LimitWorld.key.provider] = world.limits
        (pacer, downUntil) = (Pacer(settings), nil)
        if world.coordinator == .etcd {
            pacer.useGrants()
            let process = String(world.random.next() | 1 << 63, radix: 16)
            machine = GrantMachine(
                process: process, node: id.description, linger: LimitWorld.linger, formerLease: storedLease)
            return
        }
        storedBook = storedBook ?? ShareBook(own: id, members: isNew ? [] : world.admitted)
        book = storedBook.flatMap { ShareBook(note: $0.note) }
        // A new member learns the list when it joins.
        if book?.members.isEmpty == true { book?.adopt(own: id, members: world.admitted, wallTime: now) }
        _ = pacer.adopt(book?.shares)
    }

    func kill(until: Timestamp) { (downUntil, connections, pending, answers) = (until, [], nil, []) }

    func step() {
        if let downUntil, downUntil <= now { start(isNew: false) }
        guard isRunning else { return }
        if world.coordinator == .etcd { askEtcd() } else { keepShares() }
        deliver()
    }

    // MARK: Delivery

    private func deliver() {
        let key = LimitWorld.key
        let mustReset = pacer.mustReset(key, now: now)
        var surplus = connections.count - (pacer.limits(for: key, now: now).connections ?? 0)
        for index in connections.indices.reversed() where mustReset || connections[index] <= now {
            if mustReset || surplus > 0 || !hasMail || world.chance(0.005) {
                connections.remove(at: index)
                pacer.disconnected(key, now: now)
                surplus -= 1
            } else if pacer.wait(for: key, now: now) == nil {
                pacer.sent(key, now: now)
                world.noteMessage()
                connections[index] = now + world.span(world.chance(0.01) ? 1...20 : 0...0.3)
            }
        }
        guard hasMail, pacer.freeConnections(for: key, now: now) ?? 0 > 0 else { return }
        pacer.connecting(key, now: now)
        connections.append(now)
    }

    // MARK: Fixed shares

    /// Each part happens only now and then, so the members see each change at different times, or not at all.
    private func keepShares() {
        guard var book else { return }
        for (member, period) in exchange(&answers, with: []) { book.confirm(period, by: member) }
        if isReachable, world.chance(0.1) { book.adopt(own: id, members: world.admitted, wallTime: now) }
        _ = pacer.adopt(book.shares)
        self.book = book
        if world.chance(0.3) { storedBook = book }
        guard isReachable, world.chance(0.3) else { return }
        for other in world.senders where other.isReachable && book.unconfirmed.contains(other.id) {
            guard let theirs = other.storedBook, theirs.members == book.members else { continue }
            answers.append((other.id, theirs.confirmation(by: other.pacer, now: now, wallTime: now)))
        }
    }

    // MARK: etcd

    private func askEtcd() {
        let time = GrantTime(now: now, wallTime: now)
        if let (answer, at) = pending {
            guard at <= now else { return }
            handle(answer, at: time)
        } else {
            machine?.begin(pacer.takeDemands(ready: [LimitWorld.key: hasMail ? 100 : 0], now: now), at: time)
        }
        while let request = machine?.next(now: now) {
            guard isReachable, world.etcd.isUp, !world.chance(0.005) else {
                // A request that times out can still arrive, also much later.
                if world.chance(0.5) { world.etcd.delay(request, until: now + world.span(0...10)) }
                return pending = (.failed, now + world.span(0...2))
            }
            let answer = world.etcd.answer(request)
            // Other nodes act between this node's read and its write.
            if world.chance(0.2) {
                return pending = (answer, now + world.span(world.chance(0.02) ? 0...2 : 0...0.1))
            }
            handle(answer, at: time)
        }
    }

    private func handle(_ answer: GrantMachine.Answer, at time: GrantTime) {
        pending = nil
        machine?.handle(answer, at: time)
        if let update = machine?.takeUpdate() { pacer.apply(update) }
        storedLease = machine?.lease ?? storedLease
    }
}
