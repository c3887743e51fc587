import Cryptography
import MailValues
import ReplicatedFacts
import Testing

@testable import Membership

@Suite("Catching up with orders")
struct OrderCatchUpTests {
    /// Three started members whose frames arrive at once.
    struct Members {
        let keys = (1...3).map { Ed25519PrivateKey(seed: [UInt8](repeating: $0, count: 32))! }
        var machines: [ClusterMachine] = []
        var dice = Dice(state: 5)
        var now: Int64 = 0
        /// Members that neither send nor receive.
        var silent: Set<Int> = []
        /// What the first member has reported.
        var reports: [String] = []

        init() {
            let admitted = Dictionary(uniqueKeysWithValues: keys.map { ($0.node, UInt64(0)) })
            machines = keys.enumerated().map { index, key in
                ClusterMachine(
                    cluster: StatementBench.cluster, key: key, stored: 0, nonce: UInt64(index + 1),
                    admitted: admitted, facts: GossipBench.table, statements: StatementBench.book(),
                    now: .start)
            }
            for index in keys.indices {
                for other in keys.indices where other != index {
                    handle(.linkUp(keys[other].node), at: index)
                }
            }
            run(for: 6000)
        }

        var clock: ClockReading {
            ClockReading(uptime: Uptime(milliseconds: now), wall: Timestamp(milliseconds: 1_000_000 + now))
        }

        mutating func keep(_ names: Range<Int>, at index: Int) {
            for name in names { machines[index].keep(.order(StatementBench.order(name)), now: clock) }
        }

        mutating func run(for milliseconds: Int64) {
            for _ in 0..<milliseconds / 50 {
                now += 50
                for index in keys.indices where machines[index].wake <= clock.uptime {
                    handle(.tick, at: index)
                }
            }
        }

        mutating func handle(_ event: ClusterMachine.Event, at first: Int) {
            var events = [(first, event)][...]
            while let (index, event) = events.popFirst() {
                guard !silent.contains(index) else { continue }
                var actions: [ClusterAction] = []
                let clock = clock
                machines[index].handle(event, now: clock, using: &dice, into: &actions)
                for action in actions {
                    switch action {
                    case .send(let body, let node): events += frames(body, from: index, to: [node])
                    case .broadcast(let body, let nodes): events += frames(body, from: index, to: nodes)
                    case .statements(let all, _) where index == 0: reports.append("\(all.count) orders")
                    case .caughtUp(let number) where index == 0: reports.append("end \(number)")
                    default: break
                    }
                }
            }
        }

        func frames(_ body: Frame.Body, from index: Int, to nodes: [NodeID]) -> [(Int, ClusterMachine.Event)]
        {
            keys.indices.filter { nodes.contains(keys[$0].node) }.map {
                ($0, .frame(machines[index].frame(body), from: keys[index].node, age: .zero))
            }
        }
    }

    @Test("a member that has missed nothing does not wait")
    func level() {
        var members = Members()
        members.handle(.catchUp(number: 1), at: 0)
        #expect(members.reports == ["end 1"])
    }

    @Test("the missed orders come first and at once, even if only one member has them", arguments: [1, 2])
    func missed(holder: Int) {
        var members = Members()
        members.keep(0..<3, at: holder)
        members.handle(.catchUp(number: 1), at: 0)
        members.run(for: 1000)
        #expect(members.reports == ["3 orders", "end 1"])
    }

    @Test("a silent member delays the end by two seconds")
    func silent() {
        var members = Members()
        members.silent = [2]
        members.handle(.catchUp(number: 1), at: 0)
        members.run(for: OrderCatchUp.patience.wholeMilliseconds - 50)
        #expect(members.reports.isEmpty)
        members.run(for: 300)
        #expect(members.reports == ["end 1"])
    }

    @Test("a node with one reachable member repeats a lost question several times a second")
    func lostQuestions() {
        var members = Members()
        members.silent = [2]
        members.handle(.linkDown(members.keys[2].node), at: 0)
        members.run(for: 15_000)
        members.silent = [1, 2]
        members.handle(.catchUp(number: 1), at: 0)
        let before = members.machines[0].gossip?.statistics.rounds ?? 0
        members.run(for: 1000)
        #expect(members.machines[0].gossip?.statistics.rounds == before + 5)
        members.silent = [2]
        members.run(for: 250)
        #expect(members.reports == ["end 1"])
    }

    @Test("a later catch-up replaces the one that is under way")
    func replaced() {
        var members = Members()
        members.silent = [1, 2]
        members.handle(.catchUp(number: 1), at: 0)
        members.silent = []
        members.handle(.catchUp(number: 2), at: 0)
        members.run(for: 3000)
        #expect(members.reports == ["end 2"])
    }

    @Test("a frame from before the catch-up is no answer", arguments: [(0, 1), (5000, nil)] as [(Int, Int?)])
    func oldFrame(age: Int, end: Int?) {
        var bench = StatementBench(1)
        bench.now = 60_000
        let (sums, clock) = (bench.sums(0), bench.clock)
        bench.exchanges[0].beginCatchUp(number: 1, with: [node(1)], now: clock)
        bench.exchanges[0].hear(sums, from: node(1), age: .milliseconds(age), now: clock)
        let ended = bench.exchanges[0].endCatchUp(now: clock)
        #expect(ended == end)
    }

    @Test("the wait goes on while orders arrive, and ends when a member only claims more")
    func progress() {
        var bench = StatementBench(1)
        var clock = bench.clock
        bench.exchanges[0].beginCatchUp(number: 1, with: [node(1)], now: clock)
        bench.exchanges[0].hear(StatementSums(orders: 1, admissions: 0), from: node(1), now: clock)
        var ends: [Int?] = []
        for second in 1...7 {
            bench.now += 1000
            clock = bench.clock
            if second <= 5 { bench.keep(StatementBench.order(second), at: 0) }
            ends.append(bench.exchanges[0].endCatchUp(now: clock))
        }
        #expect(ends == [nil, nil, nil, nil, nil, nil, 1])
    }
}
