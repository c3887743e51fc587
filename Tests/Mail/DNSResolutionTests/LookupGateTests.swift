import Testing

@testable import DNSResolution

@Suite("Lookup gate") struct LookupGateTests {
    private static let limits: ResolverLimits = {
        var limits = ResolverLimits()
        limits.promptLookups = 4
        limits.slowLookups = 2
        limits.failingLookups = 1
        limits.waitingLookups = 6
        return limits
    }()

    @Test("a name that has answered passes while the unknown ones have become slow")
    func provenPasses() {
        var gate = LookupGate<Int>(limits: Self.limits)
        for id in 0..<2 {
            #expect(gate.request(id, history: .unknown) == .run(.prompt))
            #expect(gate.slowed(.prompt) == .slow)
        }
        #expect(gate.request(10, history: .bulk) == .wait)
        for id in 20..<24 { #expect(gate.request(id, history: .proven) == .run(.prompt)) }
        #expect(gate.request(24, history: .proven) == .wait)
        #expect(gate.runningCount == 6)
        #expect(gate.next() == nil)
        gate.finished(.prompt)
        #expect(gate.next()?.id == 24)
        gate.finished(.slow)
        #expect(gate.next() == nil)
        gate.finished(.prompt)
        #expect(gate.next()?.id == 10)
    }

    @Test("the dead names of a bulk job leave a bounded reserve for other new names")
    func reserve() {
        var gate = LookupGate<Int>(limits: Self.limits)
        _ = (gate.request(0, history: .bulk), gate.slowed(.prompt))
        for id in 1...4 { #expect(gate.request(id, history: .bulk) == .run(.prompt)) }
        for _ in 1...4 { _ = gate.slowed(.prompt) }
        #expect(gate.request(5, history: .bulk) == .wait)
        #expect(
            (10..<13).map { gate.request($0, history: .unknown) } == [.run(.prompt), .run(.prompt), .wait])
        #expect(gate.request(20, history: .proven) == .run(.prompt))
    }

    @Test("names that failed share what is theirs, and leave the rest to others")
    func failingShare() {
        var gate = LookupGate<Int>(limits: Self.limits)
        #expect(gate.request(0, history: .failing) == .run(.failing))
        #expect(gate.request(1, history: .failing) == .wait)
        #expect(gate.slowed(.failing) == .failing)
        #expect(gate.request(2, history: .unknown) == .run(.prompt))
        gate.finished(.failing)
        let next = gate.next()
        #expect(next?.id == 1)
        #expect(next?.place == .failing)
    }

    @Test("the wait queue is bounded, and keeps space for names that have answered")
    func waitQueue() {
        var gate = LookupGate<Int>(limits: Self.limits)
        _ = gate.request(0, history: .failing)
        for id in 1...3 { #expect(gate.request(id, history: .failing) == .wait) }
        #expect(gate.request(4, history: .failing) == .refuse)
        for id in 10..<14 { #expect(gate.request(id, history: .proven) == .run(.prompt)) }
        for id in 14..<17 { #expect(gate.request(id, history: .proven) == .wait) }
        #expect(gate.request(17, history: .proven) == .refuse)
        #expect(gate.waitingCount == 6)
    }

    @Test("while queries are being lost, a quarter of the lookups run, and the others are a backlog")
    func throttled() {
        var gate = LookupGate<Int>(limits: Self.limits)
        gate.throttle = 4
        #expect((0..<3).map { gate.request($0, history: .proven) } == [.run(.prompt), .wait, .wait])
        #expect(gate.hasBacklog && gate.next() == nil)
        gate.throttle = 1
        #expect(!gate.hasBacklog && gate.next()?.id == 1)
    }

    @Test("on a busy node, newer lookups cannot keep an unknown name waiting")
    func busy() {
        var gate = LookupGate<Int>(limits: Self.limits)
        for id in 0..<7 { _ = gate.request(id, history: .proven) }
        for id in 10..<13 { #expect(gate.request(id, history: .unknown) == .wait) }
        for id in [4, 10, 5, 11, 6, 12] {
            gate.finished(.prompt)
            #expect(gate.next()?.id == id)
        }
    }

    @Test(
        "among dead names the latest unknown one goes first, and the one that waited longest gives up first")
    func unknownOrder() {
        var gate = LookupGate<Int>(limits: Self.limits)
        _ = gate.request(99, history: .unknown)
        _ = gate.slowed(.prompt)
        for id in 0..<4 { #expect(gate.request(id, history: .unknown) == .run(.prompt)) }
        for id in 4..<7 { #expect(gate.request(id, history: .unknown) == .wait) }
        gate.gaveUp(4, history: .unknown)
        #expect(gate.waitingCount == 2)
        gate.finished(.prompt)
        #expect(gate.next()?.id == 6)
        gate.gaveUp(5, history: .unknown)
        gate.finished(.prompt)
        #expect(gate.next() == nil)
    }

    @Test(
        "preferred lookups take turns with a backlog, also if that has filled the waiting room",
        arguments: [false, true])
    func preferred(hasManyDead: Bool) {
        var gate = LookupGate<Int>(limits: Self.limits)
        if hasManyDead { _ = (gate.request(99, history: .unknown), gate.slowed(.prompt)) }
        for id in 0..<10 { _ = gate.request(id, history: .proven) }
        #expect(gate.request(10, history: .proven) == .refuse)
        for id in 20..<26 { #expect(gate.request(id, history: .proven, isPreferred: true) == .wait) }
        #expect(gate.request(26, history: .proven, isPreferred: true) == .refuse)
        gate.gaveUp(20, history: .proven)
        for id in [21, 4, 22, 5] {
            gate.finished(.prompt)
            #expect(gate.next()?.id == id)
        }
    }

    @Test("whoever came first goes first, whatever comes and goes")
    func order() {
        var queue = FIFO<Int>()
        var expected = 0
        var next = 0
        for round in 0..<500 {
            for _ in 0..<(round % 7) {
                queue.append(next)
                next += 1
            }
            for _ in 0..<(round % 5) where !queue.isEmpty {
                #expect(queue.popFirst() == expected)
                expected += 1
            }
            #expect(queue.count == next - expected)
        }
    }

    @Test("a map forgets the oldest half and never holds more than it may")
    func recentMap() {
        var map = RecentMap<Int, Int>(capacity: 10)
        for key in 0..<100 {
            map.set(key, key)
            #expect(map.count <= 10)
            for recent in max(0, key - 4)...key { #expect(map.value(recent) == recent) }
        }
        #expect(map.value(80) == nil)
        map.set(99, 7)
        #expect(map.value(99) == 7)
        map.remove(99)
        #expect(map.value(99) == nil)
    }
}
