package import MailValues
package import ReplicatedFacts

/// Finds out which statements others hold and we do not, or the other way round, and evens it out.
///
/// † Facts are repaired by marks, and who carries another's facts may say of a range that it is empty. So a member that
/// was away could be kept for ever from an order, its carrier's eviction among them. Statements prove themselves: here they are
/// compared as sets, whoever said them and whatever the marks say, with every member in turn. What one member hides,
/// any other brings; and who claims to hold what it does not costs a message now and then.
package struct StatementExchange: Sendable {
    /// A member that holds other statements than we, as it says.
    private struct Doubt: Sendable {
        var sums: StatementSums
        var due: Uptime
        var wait: Duration
        /// Our own sums when we compared last.
        var compared: StatementSums?
    }

    private struct Allowance: Sendable {
        var octets: Int
        var at: Uptime
    }

    private let settings: StatementSettings
    package private(set) var book: StatementBook
    private var doubts: [NodeID: Doubt] = [:]
    private var allowances: [NodeID: Allowance] = [:]
    private(set) var catchUp: OrderCatchUp?

    package init(_ book: StatementBook, settings: StatementSettings = StatementSettings()) {
        self.book = book
        self.settings = settings
    }

    /// What rides along with each round of gossip.
    package mutating func sums(now: ClockReading) -> StatementSums { book.sums() }

    /// Adds a statement that the node has verified.
    package mutating func keep(_ statement: Statement, now: ClockReading) {
        _ = book.take(statement, isVerified: true, now: now.wall)
    }

    /// Who is no member, or not linked, is not compared with.
    package mutating func forget(where isGone: (NodeID) -> Bool) {
        doubts = doubts.filter { !isGone($0.key) }
        allowances = allowances.filter { !isGone($0.key) }
    }

    /// The link is down; what was sent of late still counts.
    package mutating func lose(_ peer: NodeID) {
        doubts[peer] = nil
        catchUp?.lose(peer)
    }

    // MARK: Catching up

    /// Replaces a catch-up that is under way. Until it ends, differences are compared at once.
    mutating func beginCatchUp(number: Int, with members: Set<NodeID>, now: ClockReading) {
        catchUp = OrderCatchUp(number: number, members: members, orders: book.sums().orders, now: now.uptime)
        doubts = [:]
    }

    /// Returns the number of the catch-up if it ends now.
    mutating func endCatchUp(now: ClockReading) -> Int? {
        let orders = book.sums().orders
        let isLevel = doubts.values.allSatisfy { $0.sums.orders == orders }
        guard catchUp?.isOver(orders: orders, isLevel: isLevel, now: now.uptime) == true else { return nil }
        return catchUp.take()?.number
    }

    // MARK: Comparing

    /// Whether a member may hold other statements than this node.
    package var isInDoubt: Bool { !doubts.isEmpty || catchUp != nil }

    private var patience: Duration { catchUp == nil ? settings.patience : settings.catchUpInterval }

    /// - Parameter age: the frame's time in transit.
    package mutating func hear(
        _ sums: StatementSums, from peer: NodeID, age: Duration = .zero, now: ClockReading
    ) {
        catchUp?.hear(peer, sentAt: now.uptime - age)
        guard sums != self.sums(now: now) else {
            doubts[peer] = nil
            return
        }
        if doubts[peer] == nil {
            let due = catchUp == nil ? now.uptime + patience : now.uptime
            doubts[peer] = Doubt(sums: sums, due: due, wait: patience)
        }
        doubts[peer]?.sums = sums
    }

    /// With whom to compare now, and what to tell them.
    package mutating func openings(now: ClockReading) -> [(peer: NodeID, message: StatementMessage)] {
        guard !doubts.isEmpty else { return [] }
        let own = sums(now: now)
        var openings: [(NodeID, StatementMessage)] = []
        for peer in doubts.keys.sorted() {
            guard var doubt = doubts[peer], doubt.due <= now.uptime else { continue }
            guard doubt.sums != own else {
                doubts[peer] = nil
                continue
            }
            let hasLearnt = doubt.compared.map { $0 != own } ?? true
            doubt.wait = hasLearnt ? patience : min(doubt.wait * 2, settings.patienceLongest)
            doubt.due = now.uptime + doubt.wait
            doubt.compared = own
            doubts[peer] = doubt
            var message = StatementMessage()
            for kind in Statement.Kind.allCases where own[kind] != doubt.sums[kind] {
                message.parts += held(kind, 0 ... .max, asks: true, now)
            }
            openings.append((peer, message))
        }
        return openings
    }

    /// What we hold in a range: each id, or of too many the sums of its parts.
    private mutating func held(
        _ kind: Statement.Kind, _ range: ClosedRange<UInt64>, asks: Bool, _ now: ClockReading
    ) -> [StatementMessage.Part] {
        let index = book.index(kind)
        let width = range.upperBound - range.lowerBound
        guard index.count(of: range) > settings.idsListed, width >= UInt64(settings.fanOut) else {
            return [StatementMessage.Part(kind, range, .ids(index.ids(in: range), asks: asks))]
        }
        let step = width / UInt64(settings.fanOut) + 1
        var parts: [StatementMessage.Part] = []
        var first = range.lowerBound
        while true {  // ends: each part begins behind the last
            let (end, isOver) = first.addingReportingOverflow(step - 1)
            let last = isOver ? range.upperBound : min(end, range.upperBound)
            parts.append(StatementMessage.Part(kind, first...last, .sum(index.sum(of: first...last))))
            guard last < range.upperBound else { return parts }
            first = last + 1
        }
    }

    // MARK: Receiving

    package struct Outcome: Sendable {
        package var reply: StatementMessage?
        /// What we did not know; each proves itself.
        package var news: [Statement] = []
        /// Statements that proved nothing.
        package var refused = 0
    }

    package mutating func receive(
        _ message: StatementMessage, from peer: NodeID, now: ClockReading
    ) -> Outcome {
        var outcome = Outcome()
        let isVerified = message.batch.isSigned(for: book.admissions)
        for statement in message.statements where outcome.refused < settings.refusalsMost {
            switch book.take(statement, isVerified: isVerified, now: now.wall) {
            case .taken: outcome.news.append(statement)
            case .known: break
            case .refused: outcome.refused += 1
            }
        }
        var left = allowance(of: peer, now.uptime)
        guard left > 0, !message.parts.isEmpty else { return outcome }
        let reply = answer(message.parts, within: min(left, settings.statementsOctets), now)
        guard !reply.isEmpty else { return outcome }
        left -= reply.sizeOctets
        allowances[peer] = Allowance(octets: left, at: now.uptime)
        outcome.reply = reply
        return outcome
    }

    private mutating func answer(
        _ parts: [StatementMessage.Part], within octets: Int, _ now: ClockReading
    ) -> StatementMessage {
        var reply = StatementMessage()
        var left = octets
        for part in parts.prefix(settings.partsMost + settings.fanOut) {
            guard reply.parts.count < settings.partsMost else { break }
            let index = book.index(part.kind)
            switch part.held {
            case .sum(let sum):
                guard sum != index.sum(of: part.range) else { continue }
                reply.parts += held(part.kind, part.range, asks: true, now)
            case .ids(let ids, let asks):
                let theirs = Set(ids)
                for (id, statement) in index.statements(in: part.range) where !theirs.contains(id) {
                    guard left > 0 else { break }
                    reply.statements.append(statement)
                    left -= statement.octets.count
                }
                if asks, !theirs.allSatisfy(index.contains) {
                    // Not asking again: else two of which one cannot take what it lacks would go on for ever.
                    reply.parts += held(part.kind, part.range, asks: false, now)
                }
            }
        }
        return reply
    }

    private func allowance(of peer: NodeID, _ now: Uptime) -> Int {
        guard let held = allowances[peer] else { return settings.allowanceOctets }
        let seconds = Double((now - held.at).wholeMilliseconds) / 1_000
        let regained = Double(settings.allowanceOctetsPerSecond) * min(seconds, 3_600)
        return min(settings.allowanceOctets, held.octets + Int(regained))
    }
}

extension StatementMessage {
    /// About what it weighs on the wire, and what it costs to write.
    fileprivate var sizeOctets: Int {
        let listed = parts.reduce(0) { sum, part in
            guard case .ids(let ids, _) = part.held else { return sum + 32 }
            return sum + 32 + 8 * ids.count
        }
        return 128 + listed + statements.reduce(0) { $0 + $1.octets.count }
    }
}
