import Testing

@testable import DNSResolution

@Suite("Resolver load") struct ResolverLoadTests {
    private let start = LookupTime.now

    /// Zones from 0 on have answered at the start, and lookups in some of them fail a second later.
    private func load(lookups: Int = 200, zones: Int = 20, stalled: [Int] = []) -> ResolverLoad {
        var load = ResolverLoad(burstLookups: 128, now: start)
        for number in 0..<lookups {
            load.asked(mustWait: false, now: start)
            load.answered(zone: number % zones, isPrompt: true, now: start)
        }
        for zone in stalled { load.stalled(zone: zone, hasFailed: true, now: at(1)) }
        return load
    }

    private func at(_ seconds: Int) -> LookupTime { start + .seconds(seconds) }

    @Test("a node that has never had an answer probes too")
    func neverAnswered() {
        var fresh = load(lookups: 0, stalled: [1, 2, 3])
        let probes = fresh.takeProbe(now: at(2))
        #expect(probes && fresh.condition(now: at(2) + ResolverLoad.silenceReported) == .down)
    }

    @Test("DNS counts as down if several zones that worked and a probe are silent, until any answer comes")
    func condition() {
        #expect(load(stalled: [1, 2, 3]).condition(now: at(10)) == .overloaded)
        #expect(load(stalled: [1, 2, 3]).condition(now: at(20)) == .working)
        for zones in [[1, 2, 1, 2], Array(100..<200)] {
            var working = load(stalled: zones)
            let probes = working.takeProbe(now: at(20))
            #expect(!probes && working.condition(now: at(100)) == .working)
        }
        var quiet = load(lookups: 20, stalled: [1, 2, 3])
        let probes = [1, 2].map { quiet.takeProbe(now: at($0)) }
        #expect(probes == [true, false] && quiet.condition(now: at(2)) == .working)
        quiet.stalled(zone: 4, now: at(5))
        quiet.answered(zone: 5, isPrompt: true, isLocal: true, now: at(5))
        #expect(quiet.condition(now: at(1) + ResolverLoad.silenceReported) == .down)
        quiet.answered(zone: 100, isPrompt: false, now: at(10))
        #expect(quiet.condition(now: at(10)) == .working)
    }

    @Test("a repeated check counts as an overload, also if no query is lost")
    func repeatedCheck() {
        var busy = load(stalled: [])
        busy.repeatedCheck(now: at(1))
        #expect(busy.condition(now: at(2)) == .overloaded && !busy.losesQueries(now: at(2)))
        #expect(busy.condition(now: at(1) + ResolverLoad.memory) == .working)
    }

    @Test("queries count as lost only if several working zones stall in a burst")
    func loss() {
        #expect(load(stalled: [1, 2, 3]).losesQueries(now: at(2)))
        #expect(!load(stalled: [1, 2, 3]).losesQueries(now: at(1) + ResolverLoad.memory))
        #expect(!load(stalled: [1, 2, 1, 2, 1]).losesQueries(now: at(2)))
        #expect(!load(stalled: Array(100..<200)).losesQueries(now: at(2)))
        #expect(!load(lookups: 127, stalled: [1, 2, 3]).losesQueries(now: at(2)))
        #expect(!load(zones: 200, stalled: [1, 2, 3]).losesQueries(now: at(2)))
    }

    @Test("a few slow or failed lookups among many answers are no loss", arguments: [1, 3, 10])
    func slowTail(percent: Int) {
        var busy = load()
        for number in 0..<6000 {
            busy.asked(mustWait: false, now: at(number / 200))
            busy.answered(zone: number % 7, isPrompt: true, now: at(number / 200))
            if number % (100 / percent) == 0 { busy.stalled(zone: number % 7, now: at(number / 200)) }
        }
        #expect(busy.losesQueries(now: at(30)) == (percent == 10))
        #expect(!load(lookups: 500, stalled: [1, 2, 3]).losesQueries(now: at(2)))
    }

    @Test("a loss lasts while nothing is answered, until DNS counts as down")
    func lastingLoss() {
        var lossy = load(stalled: [1, 2, 3])
        #expect(lossy.throttle(now: at(1)) == 4)
        #expect([lossy, load()].map { $0.throttle(hasManySlow: true, now: at(1)) } == [16, 1])
        for time in 2...40 { lossy.stalled(zone: 1, now: at(time)) }
        #expect(lossy.throttle(now: at(40)) == 16)
        #expect(lossy.explains(.init(zone: 1, isOfList: true, stage: .failed), now: at(40)))
        for time in 41...80 { lossy.stalled(zone: 1, now: at(time)) }
        #expect(lossy.throttle(now: at(80)) == 1)
    }

    @Test("a broken zone does not prolong a loss on a quiet node")
    func brokenZone() {
        var quiet = load(stalled: [1, 2, 3])
        for time in 2...16 { quiet.stalled(zone: 99, now: at(time)) }
        #expect(!quiet.losesQueries(now: at(16)))
    }

    @Test("nobody waits for a dead list, also during an overload")
    func lists() {
        func slow(_ zone: Int) -> ResolverLoad.Lookup {
            .init(zone: zone, isOfList: true, stage: .running(for: .seconds(2)))
        }
        #expect(load(stalled: [1, 2, 3]).explains(slow(1), now: at(2)))
        #expect(!load(stalled: [1, 2, 3]).explains(slow(99), now: at(2)))
        var one = load(stalled: [1])
        #expect(!one.explains(slow(1), now: at(2)))
        one.answered(zone: 1, isPrompt: true, now: at(1))
        #expect(one.explains(slow(1), now: at(2)))
    }

    @Test("mail waits for a list that was only unused before a loss, or that still answers late")
    func quietList() {
        var load = load(stalled: [5, 6])
        load.answered(zone: 6, isPrompt: false, now: at(3))
        for number in 0..<200 {
            load.asked(mustWait: false, now: at(300))
            load.answered(zone: 1 + number % 3, isPrompt: true, now: at(300))
        }
        for zone in 1...6 { load.stalled(zone: zone, hasFailed: true, now: at(301)) }
        let waits = [4, 5, 6].map {
            load.explains(.init(zone: $0, isOfList: true, stage: .failed), now: at(302))
        }
        #expect(waits == [true, false, true])
    }

    @Test("a sender's dead server is no overload, but a lookup that never started is, unless DNS is down")
    func senders() {
        func explains(_ stage: ResolverLoad.Lookup.Stage, at time: LookupTime) -> Bool {
            load(stalled: [99]).explains(.init(zone: 99, isOfList: false, stage: stage), now: time)
        }
        #expect(
            ![.running(for: .zero), .running(for: .seconds(2)), .failed].contains { explains($0, at: at(2)) })
        #expect(explains(.refused, at: at(2)) && !explains(.refused, at: at(20)))
        #expect(explains(.queued, at: at(20)) && !explains(.queued, at: start + ResolverLoad.silenceLongest))
    }

    @Test("a check is repeated until it meets no overload, or until the time is up")
    func outlast() async {
        for (limit, expected) in [(Duration.zero, (1, true)), (.seconds(3600), (2, false))] {
            var rounds = 0
            let result = await DNSOverload.outlast(atMost: limit) {
                rounds += 1
                if rounds == 1 { #expect(DNSOverload.report()) }
                return rounds
            }
            #expect(result == expected)
        }
        #expect(!DNSOverload.report())
    }

    @Test("the names of a sender share a thread, and those of a list or a country use all")
    func threads() {
        func count(_ names: [String]) -> Int { Set(names.map { NameGroup.thread(of: $0, among: 8) }).count }
        for domain in ["example.org", "example.co.uk"] {
            #expect(count(["", "_dmarc.", "s._domainkey."].map { $0 + domain }) == 1)
        }
        #expect(count(["1.2.0.192.zen.one.example", "1.2.0.192.bl.two.example"]) == 1)
        #expect(count(["localhost"]) == 1)
        for end in [".org.dbl.one.example", ".co.uk", ".0.192.in-addr.arpa"] {
            #expect(count((0..<1000).map { "\($0)\(end)" }) == 8)
        }
    }

    @Test("neither large answers nor more threads make the caches larger")
    func memory() {
        let (whole, part) = (ResolverLimits(), ResolverLimits().divided(by: 8))
        #expect(part.libraryCacheOctets * 8 == whole.libraryCacheOctets)
        let large = LookupOutcome(result: .success(.texts([Array(repeating: 0x61, count: 60_000)])))
        let name = String(repeating: "a", count: 250)
        #expect(LookupOutcome.temporary(name).weight(name: name) == 2)
        var cache = RecentMap<Int, LookupOutcome>(capacity: part.cachedAnswers)
        for key in 0..<200 {
            cache.set(key, large, weight: large.weight(name: "a.example"))
            #expect(8 * cache.count * 60_000 <= 16 << 20 && cache.value(key) != nil)
        }
    }
}
