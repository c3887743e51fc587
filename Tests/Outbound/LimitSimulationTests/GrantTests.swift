import MailValues
import Testing

@testable import LimitSimulation
@testable import Pacing

/// Processes and an etcd that always answers at once.
private final class Bench {
    static let standard = PaceKey(.standard, provider: "big")

    let etcd = SimulatedEtcd()
    var now = Timestamp(seconds: 1_800_000_000)
    var pacers: [Pacer] = []
    var machines: [GrantMachine] = []

    func add(_ limits: PaceLimits, formerLease: Int64? = nil) {
        var settings = PaceSettings()
        settings.limits["big"] = limits
        pacers.append(Pacer(settings))
        pacers[pacers.count - 1].useGrants()
        machines.append(
            GrantMachine(
                process: "p\(machines.count)", node: "mx\(machines.count)", linger: .seconds(300),
                formerLease: formerLease))
    }

    /// One round for each process that has a number of ready messages.
    func round(_ ready: [Int?], after pause: Duration = .milliseconds(70)) {
        now = now + pause
        etcd.advance(to: now)
        let time = GrantTime(now: now, wallTime: now)
        for case (let index, let count?) in ready.enumerated() {
            machines[index].begin(
                pacers[index].takeDemands(ready: [Self.standard: count], now: now), at: time)
            while let request = machines[index].next(now: now) {
                machines[index].handle(etcd.answer(request), at: time)
                pacers[index].apply(machines[index].takeUpdate())
            }
        }
    }

    var connections: [Int?] { pacers.map { $0.limits(for: Self.standard, now: now).connections } }

    func burst(_ index: Int) -> Int {
        var count = 0
        while pacers[index].wait(for: Self.standard, now: now) == nil {
            pacers[index].sent(Self.standard, now: now)
            count += 1
        }
        return count
    }

    var recordCount: Int {
        if case .records(let found, _) = etcd.answer(.read([""])) { found[0].count } else { -1 }
    }
}

@Suite("Grants from etcd")
struct GrantTests {
    private let bench = Bench()

    @Test("what a node has sent before it used etcd counts for the others")
    func priorUse() {
        for _ in 0..<2 { bench.add(PaceLimits(rates: [Rate(30, milliseconds: Rate.day)])) }
        bench.pacers[0].endGrants(for: nil)
        for _ in 0..<12 { bench.pacers[0].sent(Bench.standard, now: bench.now) }
        var use = PriorUse()
        bench.pacers[0].useGrants()
        bench.pacers[0].declare(&use)
        bench.machines[0].restart(from: use, at: GrantTime(now: bench.now, wallTime: bench.now))
        bench.round([0, 99])
        #expect(bench.burst(1) == 18)
    }

    @Test("busy nodes take turns at one connection, and the one that waits names the holder")
    func turns() {
        for _ in 0..<3 { bench.add(PaceLimits(connections: 1)) }
        var holders: [Int] = []
        for _ in 0..<500 {
            bench.round([9, 9, 9])
            if let holder = bench.connections.firstIndex(of: 1), holder != holders.last {
                holders.append(holder)
            }
        }
        #expect(holders == [0, 1, 2, 0])
        #expect(
            bench.pacers[1].obstacle(for: Bench.standard, now: bench.now, ahead: .zero)
                == "the limit of 1 open connections to big, of which this node has 0 (the others: mx0)")
    }

    @Test("the connection of a silent node stays claimed for its lease, which the node itself ends earlier")
    func linger() {
        for _ in 0..<2 { bench.add(PaceLimits(connections: 1)) }
        bench.round([9, 9])
        bench.round([nil, 9], after: .seconds(181))
        #expect(bench.connections == [0, 0] && !bench.pacers[0].mustReset(Bench.standard, now: bench.now))
        bench.round([nil, 9], after: .seconds(60))
        #expect(bench.connections == [0, 0] && bench.pacers[0].mustReset(Bench.standard, now: bench.now))
        bench.round([nil, 9], after: .seconds(60))
        bench.round([9, 9])
        #expect(bench.connections == [0, 1])
    }

    @Test("a restarted node frees the connection of its previous process")
    func restart() {
        bench.add(PaceLimits(connections: 1))
        bench.round([9])
        bench.add(PaceLimits(connections: 1), formerLease: bench.machines[0].lease)
        bench.round([nil, 9])
        #expect(bench.connections[1] == 1)
    }

    @Test("the lowest configured limit counts")
    func lowest() {
        bench.add(PaceLimits(connections: 1))
        bench.add(PaceLimits(connections: 5))
        for _ in 0..<20 { bench.round([9, 9]) }
        #expect(bench.connections == [1, 0])
    }

    @Test("busy nodes share a rate evenly, and use most of it")
    func rate() {
        for _ in 0..<2 { bench.add(PaceLimits(rates: [Rate(20, milliseconds: 1000)])) }
        var sent = [0, 0]
        for _ in 0..<400 {
            bench.round([99, 99], after: .milliseconds(50))
            sent = sent.indices.map { sent[$0] + bench.burst($0) }
        }
        #expect(sent.allSatisfy { (180...210).contains($0) } && sent[0] + sent[1] <= 400, "\(sent)")
    }

    @Test(
        "urgent mail takes one of the next ten turns of a rate that three busy nodes share",
        arguments: [(30, 1000), (100, 1000), (400, 1000), (30, 60_000), (600, 60_000)] as [(Int, Int64)])
    func urgent(count: Int, period: Int64) {
        for _ in 0..<3 { bench.add(PaceLimits(rates: [Rate(count, milliseconds: period)])) }
        let (pause, periods): (Int64, Int64) = period > 1000 ? (300, 2) : (25, 10)
        var (sent, passed, passedMost) = (0, 0, 0)
        // In the first period, the first node has no rivals and sends all.
        for round in Int(-2 * period / pause)..<Int(periods * period / pause) {
            let node = Int(round.magnitude % 3)
            bench.round((0..<3).map { $0 == node ? 999 : nil }, after: .milliseconds(pause))
            let mayGo = bench.pacers[0].wait(for: Bench.standard, isUrgent: true, now: bench.now) == nil
            let burst = bench.burst(node)
            #expect(bench.pacers[node].freeMessages(for: Bench.standard, now: bench.now) == 0)
            guard round >= 0 else { continue }
            (sent, passed) = (sent + burst, mayGo ? 0 : passed + burst)
            passedMost = max(passedMost, passed)
        }
        #expect(passedMost < 10)
        #expect(Double(sent) > 0.85 * Double(count * Int(periods)))
    }

    @Test("the tokens that are kept for urgent mail leave no part of a daily rate unused")
    func spareAndQuota() {
        let rates = [Rate(400, milliseconds: 1000), Rate(2000, milliseconds: Rate.day)]
        for _ in 0..<2 { bench.add(PaceLimits(rates: rates)) }
        var sent = 0
        for _ in 0..<150 {
            bench.round([999, 999])
            sent += bench.burst(0) + bench.burst(1)
        }
        #expect(sent == 2000)
        #expect(
            bench.pacers.allSatisfy { $0.wait(for: Bench.standard, now: bench.now)?.cause == .rate(rates[1]) }
        )
    }

    @Test("the tokens of a node that vanishes count for a whole period, and the others know until when")
    func daily() {
        for _ in 0..<2 { bench.add(PaceLimits(rates: [Rate(10, milliseconds: Rate.day)])) }
        bench.round([7, nil])
        let end = bench.now + RateAccount.tokenLife + .milliseconds(Rate.day + SlidingCount.margin)
        bench.round([nil, 99], after: .seconds(600))
        #expect(bench.burst(1) == 3)
        bench.round([nil, 99])
        #expect(bench.pacers[1].wait(for: Bench.standard, now: bench.now)?.until == end)
        bench.round([nil, 99], after: .seconds(86_400) + RateAccount.recordKept)
        #expect(bench.burst(1) == 10)
    }

    @Test("two nodes that need a token of each meter both get to send")
    func bothMeters() {
        var limits = PaceLimits(rates: [Rate(1, milliseconds: 1000)])
        limits.connectionRates = [Rate(1, milliseconds: 10_000)]
        for _ in 0..<2 { bench.add(limits) }
        var sent = [0, 0]
        for _ in 0..<600 {
            bench.round([9, 9])
            for index in sent.indices
            where bench.pacers[index].wait(for: Bench.standard, now: bench.now) == nil {
                if !bench.pacers[index].isConnected(Bench.standard) {
                    guard bench.pacers[index].waitToConnect(for: Bench.standard, now: bench.now) == nil else {
                        continue
                    }
                    bench.pacers[index].connecting(Bench.standard, now: bench.now)
                }
                sent[index] += bench.burst(index)
            }
        }
        #expect(sent.allSatisfy { $0 >= 5 }, "\(sent)")
    }

    @Test("a node that has used most of a daily rate still gets its part of the rate per second")
    func twoPeriods() {
        for _ in 0..<2 {
            bench.add(PaceLimits(rates: [Rate(20, milliseconds: 1000), Rate(1000, milliseconds: Rate.day)]))
        }
        var sent = [0, 0]
        for number in 0..<600 {
            if number == 500 { sent = [0, 0] }
            bench.round([30, number < 500 ? 0 : 30])
            sent = sent.indices.map { sent[$0] + bench.burst($0) }
        }
        #expect(sent.allSatisfy { $0 >= 40 }, "\(sent)")
    }

    @Test("a node that stops gives its unused tokens back")
    func stop() {
        for _ in 0..<2 { bench.add(PaceLimits(rates: [Rate(10, milliseconds: Rate.day)])) }
        bench.round([99, nil])
        bench.pacers[0].sent(Bench.standard, now: bench.now)
        bench.pacers[0].dropTokens()
        bench.round([0, nil])
        bench.round([nil, 99], after: .seconds(60))
        #expect(bench.burst(1) == 9)
    }

    @Test("without mail, no record stays in etcd")
    func tidy() {
        bench.add(PaceLimits(connections: 2, rates: [Rate(5, milliseconds: 1000)]))
        for _ in 0..<3 { bench.round([9]) }
        #expect(bench.burst(0) == 5 && bench.recordCount > 0)
        for _ in 0..<60 { bench.round([0]) }
        #expect(bench.recordCount == 0 && bench.pacers[0].grants.isEmpty)
    }

    @Test("the records keep the form that other versions read")
    func form() {
        #expect(GrantView.folder(of: PaceKey(.tenant("a/b"), provider: "big")) == "mx/big/tenant a%2Fb/")
        #expect(ConnectionClaim(Array("1 2 mx0".utf8)) == ConnectionClaim(count: 1, limit: 2, node: "mx0"))
        let use = Array("messages 20 1000 3 1800000002000 1800000000000 7".utf8)
        #expect(RateUse(use).value == use && RateUse(use).lines[0].count.count(at: 1_800_000_000_500) == 7)
    }
}
