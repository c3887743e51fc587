import DequeModule
import QueueEngine

/// The domains that wait at one site, in the order in which they send.
///
/// Each tenant gets one turn in a round, however many domains and mailings it has. It uses the turn for its mail of
/// the highest rank. For urgent mail it may take some turns early, and then skips as many rounds. So urgent mail does
/// not wait for a round of 200 tenants, and gives its tenant no larger share.
struct TurnQueue: Sendable, Sequence {
    /// Turns that a tenant may have taken early.
    static let debtMost = 16
    /// After so many early turns in a row, the round goes on by one.
    static let earlyInRowMost = 4
    /// Of so many turns of a tenant, each lower rank gets at least one.
    static let rankCycle = 10

    struct Seat: Sendable {
        /// Its number in `Tenants`.
        var tenant: UInt16 = 0
        var rank = MailStream.Rank.ordinary
    }

    private struct Tenant: Sendable {
        var urgent: Deque<DomainIndex> = []
        var ordinary: Deque<DomainIndex> = []
        var bulk: Deque<DomainIndex> = []
        /// The place in `rankCycle`.
        var phase = 0
        var debt = 0
        var isInRound = false
        var isEarly = false

        var count: Int { urgent.count + ordinary.count + bulk.count }
        var mayGoEarly: Bool { !urgent.isEmpty && debt < TurnQueue.debtMost }

        var nextRank: MailStream.Rank {
            if phase == TurnQueue.rankCycle - 1, !bulk.isEmpty { return .bulk }
            if phase == TurnQueue.rankCycle / 2 - 1, !ordinary.isEmpty { return .ordinary }
            return !urgent.isEmpty ? .urgent : !ordinary.isEmpty ? .ordinary : .bulk
        }

        subscript(rank: MailStream.Rank) -> Deque<DomainIndex> {
            get { rank == .urgent ? urgent : rank == .ordinary ? ordinary : bulk }
            _modify {
                switch rank {
                case .urgent: yield &urgent
                case .ordinary: yield &ordinary
                case .bulk: yield &bulk
                }
            }
        }
    }

    /// Mail without a tenant. It is not in `tenants`, so that it needs no hashing and no allocation.
    private var ownerless = Tenant()
    private var tenants: [UInt16: Tenant] = [:]
    /// A tenant without mail stays in the round until it has paid its debt.
    private var round: Deque<UInt16> = []
    private var early: Deque<UInt16> = []
    private var earlyInRow = 0
    private var count = 0

    var isEmpty: Bool { count == 0 }
    var hasUrgentMail: Bool { early.contains { self[$0].mayGoEarly } }

    private subscript(number: UInt16) -> Tenant {
        _read { if number == 0 { yield ownerless } else { yield tenants[number] ?? Tenant() } }
        _modify { if number == 0 { yield &ownerless } else { yield &tenants[number, default: Tenant()] } }
    }

    /// For the steps that each message takes. The subscript allocates memory for each access.
    private mutating func change<Result>(_ number: UInt16, _ body: (inout Tenant) -> Result) -> Result {
        number == 0 ? body(&ownerless) : body(&tenants[number, default: Tenant()])
    }

    mutating func append(_ domain: DomainIndex, _ seat: Seat) {
        count += 1
        let wasInRound = change(seat.tenant) { tenant in
            tenant[seat.rank].append(domain)
            return exchange(&tenant.isInRound, with: true)
        }
        if !wasInRound { round.append(seat.tenant) }
        if seat.rank == .urgent { offerEarlyTurn(to: seat.tenant) }
    }

    /// The domain that has the next turn.
    mutating func peek() -> DomainIndex? {
        guard let number = nextTurn()?.tenant else { return nil }
        return change(number) { $0[$0.nextRank].first }
    }

    /// Removes the domain that has the next turn, and counts that turn.
    mutating func popFirst() -> DomainIndex? {
        guard let (number, isEarly) = nextTurn() else { return nil }
        let domain = change(number) { tenant in
            defer { tenant.phase = (tenant.phase + 1) % Self.rankCycle }
            return tenant[tenant.nextRank].removeFirst()
        }
        earlyInRow = isEarly ? earlyInRow + 1 : 0
        if isEarly {
            early.removeFirst()
            self[number].isEarly = false
            self[number].debt += 1
            offerEarlyTurn(to: number)
        } else {
            round.append(round.removeFirst())
        }
        countRemoved(1)
        return domain
    }

    /// Removes the domain that has the next turn. Its tenant keeps the turn.
    mutating func removeFirst() {
        guard let number = nextTurn()?.tenant else { return }
        self[number][self[number].nextRank].removeFirst()
        countRemoved(1)
    }

    mutating func removeAll(where isMeant: (DomainIndex) -> Bool = { _ in true }) {
        var removed = 0
        for number in round {
            removed += self[number].count
            for rank in [MailStream.Rank.urgent, .ordinary, .bulk] {
                self[number][rank].removeAll(where: isMeant)
            }
            removed -= self[number].count
        }
        countRemoved(removed)
    }

    /// Tenant by tenant.
    func makeIterator() -> some IteratorProtocol<DomainIndex> {
        round.lazy.flatMap { number in
            let tenant = self[number]
            return (0..<tenant.count).lazy.map { place in
                let (second, third) = (tenant.urgent.count, tenant.urgent.count + tenant.ordinary.count)
                return place < second
                    ? tenant.urgent[place]
                    : place < third ? tenant.ordinary[place - second] : tenant.bulk[place - third]
            }
        }.makeIterator()
    }

    /// Moves the tenant with the next turn to the front of `early` or of `round`.
    private mutating func nextTurn() -> (tenant: UInt16, isEarly: Bool)? {
        while !isEmpty {
            if earlyInRow < Self.earlyInRowMost, let number = early.first {
                if self[number].mayGoEarly { return (number, true) }
                self[early.removeFirst()].isEarly = false
                continue
            }
            let number = round[0]
            let (debt, waiting) = change(number) { ($0.debt, $0.count) }
            if debt > 0 {
                self[number].debt -= 1
                round.append(round.removeFirst())
                offerEarlyTurn(to: number)
            } else if waiting > 0 {
                return (number, false)
            } else {
                round.removeFirst()
                if self[number].isEarly { early.removeAll { $0 == number } }
                forget(number)
            }
        }
        return nil
    }

    private mutating func offerEarlyTurn(to number: UInt16) {
        guard !self[number].isEarly, self[number].mayGoEarly else { return }
        self[number].isEarly = true
        early.append(number)
    }

    /// If nobody waits, nobody owes a turn.
    private mutating func countRemoved(_ removed: Int) {
        count -= removed
        guard isEmpty else { return }
        while let number = round.popFirst() { forget(number) }
        while early.popFirst() != nil {}
        earlyInRow = 0
    }

    private mutating func forget(_ number: UInt16) {
        guard number == 0 else { return tenants[number] = nil }
        (ownerless.phase, ownerless.debt, ownerless.isInRound, ownerless.isEarly) = (0, 0, false, false)
    }
}
