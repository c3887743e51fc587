import DNSRecords
import Glibc
import MailValues
import Testing

@testable import DNSResolution

/// A resolver that forwards to a name server of its own; both end with the closure.
private func withResolver(
    _ change: (inout ResolverSettings) -> Void = { _ in },
    asking body: (UnboundResolver, LoopbackNameServer) async throws -> Void
) async throws {
    let server = LoopbackNameServer()
    defer { server.stop() }
    var settings = ResolverSettings()
    settings.mode = .forward([ResolverSettings.Server(.v4(0x7F00_0001), port: server.port)])
    settings.trustAnchor = .none
    settings.limits.slowLookups = 64  // fits a shell's limit of 1024 open files
    change(&settings)
    let resolver = try UnboundResolver(settings)
    do {
        try await body(resolver, server)
    } catch {
        await resolver.close()
        throw error
    }
    await resolver.close()
}

private func error<Value>(_ body: () async throws(DNSError) -> Value) async -> DNSError? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error
    }
}

private func fill(_ server: LoopbackNameServer) {
    server.set(
        "site.example", .mx,
        data: [[0, 10] + DNSName.wire("MX1.site.example"), [0, 20] + DNSName.wire("mx2.site.example")])
    server.set("mx1.site.example", .a, data: [[192, 0, 2, 1], [192, 0, 2, 2]])
    server.set(
        "mx1.site.example", .aaaa, data: [[0x20, 1, 0x0D, 0xB8] + [UInt8](repeating: 0, count: 11) + [1]])
    server.set("null.example", .mx, data: [[0, 0, 0]])
    server.set("site.example", .txt, data: [[3, 0x61, 0x62, 0x63, 1, 0x64], [1, 0x65]])
    server.set("1.2.0.192.in-addr.arpa", .ptr, data: [DNSName.wire("mx1.site.example")])
    server.set("xn--bcher-kva.example", .mx, data: [[0, 5] + DNSName.wire("mx1.site.example")])
    server.set("odd.example", .mx, data: [[0, 5, 3, 0x61, 0x20, 0x62, 0]])
    server.set("sick.example", .mx, .failure(2))
    server.set(
        "alias.example", .a,
        .records([
            LoopbackNameServer.Record(name: "alias.example", type: 5, data: DNSName.wire("mx1.site.example")),
            LoopbackNameServer.Record(name: "mx1.site.example", type: 1, data: [192, 0, 2, 1]),
        ]))
}

private func expectEqual<Value: Equatable>(
    _ actual: Value, _ expected: Value, sourceLocation: SourceLocation = #_sourceLocation
) {
    #expect(actual == expected, sourceLocation: sourceLocation)
}

@Suite("Resolver") struct UnboundResolverTests {
    @Test("records of each type come back read")
    func records() async throws {
        try await withResolver { resolver, server in
            fill(server)
            let mx = try await resolver.mx("Site.Example")
            #expect(
                Set(mx.values) == [
                    MXRecord(preference: 10, exchange: "mx1.site.example"),
                    MXRecord(preference: 20, exchange: "mx2.site.example"),
                ])
            #expect(!mx.isSecure)
            #expect(mx.timeToLive > .seconds(200) && mx.timeToLive <= .seconds(300))
            expectEqual(
                Set(try await resolver.addressesV4("mx1.site.example").values.map(\.description)),
                ["192.0.2.1", "192.0.2.2"])
            expectEqual(
                try await resolver.addressesV6("mx1.site.example").values.map(\.description), ["2001:db8::1"])
            expectEqual(
                try await resolver.addressesV4("alias.example").values.contains(.v4(0xC000_0201)), true)
            expectEqual(try await resolver.mx("null.example").values, [MXRecord(preference: 0, exchange: "")])
            expectEqual(
                Set(try await resolver.txt("site.example").values), [Array("abcd".utf8), Array("e".utf8)])
            expectEqual(try await resolver.names(of: .v4(0xC000_0201)).values, ["mx1.site.example"])
            expectEqual(
                try await resolver.mx("B\u{DC}CHER.example").values.map(\.exchange), ["mx1.site.example"])
        }
    }

    @Test("a resolver for current answers sees a change, and the main resolver keeps its cache")
    func onDemand() async throws {
        var settings = ResolverSettings()
        try await withResolver {
            settings = $0
        } asking: { resolver, server in
            settings.limits = .uncached
            let current = OnDemandResolver(settings, cacheLongest: .zero)
            for last in [1, 2] as [UInt8] {
                server.set("listed.example", .a, data: [[127, 0, 0, last]])
                expectEqual(
                    try await current.addressesV4("listed.example").values, [.v4(0x7F00_0000 + UInt32(last))])
            }
            expectEqual(try await resolver.addressesV4("listed.example").timeToLive > .seconds(200), true)
            await current.close()
        }
    }

    @Test("nothing, no such name, not now and never are four answers")
    func failures() async throws {
        try await withResolver { resolver, server in
            fill(server)
            expectEqual(try await resolver.mx("mx1.site.example").values.isEmpty, true)
            expectEqual(
                await error { () throws(DNSError) in try await resolver.mx("absent.example") },
                .noSuchName(isSecure: false))
            // Unescaped, the last one would be read as `site.example`.
            for name in ["anna+news.example", "a b%@.example", "s\\ite.example"] {
                expectEqual(
                    await error { () throws(DNSError) in try await resolver.mx(name) },
                    .noSuchName(isSecure: false))
            }
            for name in ["sick.example", "odd.example"] {
                guard case .temporary = await error({ () throws(DNSError) in try await resolver.mx(name) })
                else {
                    Issue.record("\(name) did not fail for now")
                    continue
                }
            }
            for name in ["", "a..b", "a\nb", String(repeating: "a", count: 64)] {
                expectEqual(await error { () throws(DNSError) in try await resolver.mx(name) }, .badName)
            }
        }
    }

    @Test("what has been asked is not asked again, also when it is nothing")
    func cache() async throws {
        try await withResolver { resolver, server in
            fill(server)
            for _ in 0..<3 {
                _ = try await resolver.mx("site.example")
                _ = await error { () throws(DNSError) in try await resolver.mx("absent.example") }
                _ = await error { () throws(DNSError) in try await resolver.mx("sick.example") }
            }
            let statistics = resolver.statistics
            #expect(statistics.lookups == 3)
            #expect(statistics.cacheHits == 6)
            #expect(server.count("absent.example") >= 1)
        }
    }

    @Test("many who ask for one thing at once make one look-up")
    func joining() async throws {
        try await withResolver { resolver, server in
            fill(server)
            await withTaskGroup(of: Int?.self) { group in
                for _ in 0..<100 { group.addTask { try? await resolver.mx("site.example").values.count } }
                for await count in group { #expect(count == 2) }
            }
            #expect(resolver.statistics.lookups == 1)
        }
    }

    @Test(
        "a batch reports the names without an address, and a silent list does not delay a hit",
        arguments: [1, 4])
    func batch(threads: Int) async throws {
        try await withResolver {
            $0.threadCount = threads
            $0.hosts.insert("own.example", .v4(0x7F00_0002))
            $0.limits.timeout = .seconds(600)
        } asking: { resolver, server in
            fill(server)
            server.setAll(below: "dead.example", .silence)
            expectEqual(await resolver.areUnlisted([], within: .seconds(600)), [])
            let names = ["a..b", "absent.example", "own.example", "site.example", "absent.example"]
            expectEqual(
                await resolver.areUnlisted(names, within: .seconds(600)), [false, true, false, true, true])
            expectEqual(
                await resolver.areUnlisted(
                    ["a.dead.example", "mx1.site.example", "absent.example"], within: .seconds(600)),
                [false, false, true])
            expectEqual(try await resolver.addressesV4("mx1.site.example").values.count, 2)
            #expect(resolver.statistics.lookups == 4 && resolver.statistics.failures == 0)
        }
    }

    @Test("a prefetch fills the cache and leaves places free, and a batch ends at its time limit")
    func prefetch() async throws {
        try await withResolver {
            $0.limits.promptLookups = 16
            $0.limits.timeout = .seconds(600)
        } asking: { resolver, server in
            server.setAll(below: "dead.example", .silence)
            #expect(resolver.prefetch(listed: ["a.list.example"]))
            await server.asked(1, below: "list.example")
            expectEqual(await resolver.areUnlisted(["a.list.example"], within: .seconds(600)), [true])
            #expect(resolver.statistics.lookups == 1)
            expectEqual(
                await resolver.areUnlisted(["a.list.example", "a.dead.example"], within: .zero),
                [true, false])
            #expect(resolver.prefetch(listed: (0..<8).map { "\($0).dead.example" }))
            #expect(!resolver.prefetch(listed: ["b.list.example"]))
        }
    }

    @Test("on a busy node, each refused query is sent again, and only its second failure is final")
    func secondTry() async throws {
        try await withResolver {
            $0.limits.burstLookups = 1
            ($0.limits.patience, $0.limits.timeout) = (.seconds(600), .seconds(600))
        } asking: { resolver, server in
            _ = try? await resolver.mx("absent.example")
            for type in [RecordType.mx, .txt] { server.set("site.example", type, .failure(5)) }
            server.set("sick.example", .mx, .failure(2))
            let (answered, isOverloaded) = await DNSOverload.outlast(atMost: .seconds(600)) {
                defer { fill(server) }
                let hosts = try? await resolver.mx("site.example")
                let texts = try? await resolver.txt("site.example")
                let sick = try? await resolver.mx("sick.example")
                return [hosts != nil, texts != nil, sick != nil]
            }
            #expect(answered == [true, true, false] && !isOverloaded)
            #expect(resolver.statistics.failures >= 4 && resolver.statistics.prompt == 0)
        }
    }

    @Test(
        "if working zones are refused in a burst, the lookups keep their places; those of dead zones do not",
        arguments: [true, false])
    func refusals(haveAnswered: Bool) async throws {
        try await withResolver {
            $0.limits.burstLookups = 1
            ($0.limits.patience, $0.limits.timeout) = (.seconds(600), .seconds(600))
        } asking: { resolver, server in
            await withTaskGroup(of: Void.self) { group in
                for zone in (0..<20).map({ "zone\($0).example" }) {
                    server.setAll(below: zone, .failure(5))
                    group.addTask {
                        _ = try? await resolver.mx(haveAnswered ? zone : "absent.example")
                        _ = try? await resolver.mx("a.\(zone)")
                    }
                }
            }
            #expect((resolver.statistics.prompt > 0) == haveAnswered)
        }
    }

    @Test("a loss shows also if the zones that stall belong to different threads")
    func lossAcrossThreads() async throws {
        try await withResolver {
            ($0.threadCount, $0.limits.burstLookups) = (2, 1)
            ($0.limits.promptLookups, $0.limits.failingLookups) = (64, 16)
            ($0.limits.patience, $0.limits.timeout) = (.seconds(600), .seconds(600))
        } asking: { resolver, server in
            let names = (0..<200).map { "zone\($0).example" }
            let zones = (0..<2).flatMap { thread in
                names.filter { NameGroup.thread(of: $0, among: 2) == thread }.prefix(2)
            }
            for zone in zones { server.setAll(below: zone, .failure(5)) }
            // The stalls of one round can fall into two intervals.
            for round in 0..<5 where resolver.checkCondition() != .overloaded {
                await withTaskGroup(of: Void.self) { group in
                    for zone in zones {
                        server.set("good\(round).\(zone)", .mx, .noSuchName)
                        group.addTask {
                            for label in ["good", "bad"] {
                                _ = try? await resolver.mx("\(label)\(round).\(zone)")
                            }
                        }
                    }
                }
            }
            #expect(resolver.checkCondition() == .overloaded)
        }
    }

    @Test("a check that has no time for its next lookup is repeated only if lookups had to wait")
    func skipped() async throws {
        try await withResolver {
            $0.limits.promptLookups = 1
        } asking: { resolver, _ in
            for names in [["a.example"], ["b.example", "c.example"]] {
                _ = await resolver.areUnlisted(names, within: .seconds(600))
                let round = await DNSOverload.outlast(atMost: .zero) { resolver.skippedLookup() }
                #expect(round.isOverloaded == (names.count > 1))
            }
        }
    }

    @Test("an alias has its canonical name, and libunbound's own zones are answered without a query")
    func aliasesAndLocalZones() async throws {
        try await withResolver { resolver, server in
            fill(server)
            expectEqual(try await resolver.addressesV4("alias.example").canonicalName, "mx1.site.example")
            expectEqual(try await resolver.alias("alias.example").values, ["mx1.site.example"])
            expectEqual(try await resolver.addressesV4("localhost").values, [.v4(0x7F00_0001)])
            expectEqual(
                await error { () throws(DNSError) in try await resolver.mx("a.invalid") },
                .noSuchName(isSecure: false))
            #expect(server.count("a.invalid") == 0)
        }
    }

    @Test("names that never answer keep no other name from its answer")
    func deadZones() async throws {
        func limits(_ settings: inout ResolverSettings) {
            settings.limits.promptLookups = 16
            settings.limits.slowLookups = 8
            settings.limits.patience = .milliseconds(20)
            settings.limits.timeout = .seconds(60)
        }
        try await withResolver(limits) { resolver, server in
            fill(server)
            server.setAll(below: "dead.example", .silence)
            for number in 0..<50 { server.set("living\(number).example", .a, data: [[192, 0, 2, 9]]) }
            _ = try await resolver.mx("site.example")
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<200 {
                    group.addTask { _ = try? await resolver.mx("zone.d\(number).dead.example") }
                }
                await server.asked(8, below: "dead.example")
                // Its parent has answered, so it passes; a stranger would have to wait.
                expectEqual(try await resolver.addressesV4("mx1.site.example").values.count, 2)
                for number in 0..<50 {
                    server.set("host\(number).site.example", .a, data: [[192, 0, 2, 9]])
                    expectEqual(try await resolver.addressesV4("host\(number).site.example").values.count, 1)
                }
                #expect(resolver.statistics.waiting > 0)
                group.cancelAll()
            }
        }
    }

    @Test("the dead names of a bulk job leave room for a new name, also below a country's suffix")
    func bulk() async throws {
        try await withResolver {
            ($0.limits.promptLookups, $0.limits.slowLookups, $0.limits.failingLookups) = (1, 1, 1)
            ($0.limits.patience, $0.limits.timeout) = (.milliseconds(20), .seconds(60))
        } asking: { resolver, server in
            fill(server)
            _ = try? await resolver.mx("absent.co.uk")
            server.setAll(below: "co.uk", .silence)
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<50 {
                    group.addTask {
                        await BulkLookups.$areCurrent.withValue(true) {
                            _ = try? await resolver.mx("d\(number).co.uk")
                        }
                    }
                }
                await server.asked(2, below: "co.uk")
                for name in ["site.example", "null.example", "xn--bcher-kva.example"] {
                    expectEqual(try await resolver.mx(name).values.isEmpty, false)
                    #expect(resolver.statistics.slow <= 1)
                }
                group.cancelAll()
            }
        }
    }

    @Test("a failure without a query to the forwarder is told from the forwarder's own")
    func unsent() throws {
        let server = LoopbackNameServer()
        defer { server.stop() }
        fill(server)
        var settings = ResolverSettings()
        settings.mode = .forward([ResolverSettings.Server(.v4(0x7F00_0001), port: server.port)])
        settings.trustAnchor = .none
        let context = try UnboundContext(settings)
        defer { context.delete() }
        func isUnsent(_ name: String = "sick.example") -> Bool {
            context.resolve(LookupKey(name: name, type: .mx))
            while true {
                if let answer = context.process(timeout: nil).first { return answer.outcome.isUnsent }
            }
        }
        #expect(!isUnsent("odd.example") && !isUnsent("odd.example"))
        #expect(!isUnsent())
        // The library repeats that failure for some seconds without a query, as it does for an avoided forwarder.
        #expect((0..<10).contains { _ in isUnsent() })
    }

    @Test("a CNAME loop does not count as an overload for long")
    func aliasLoop() async throws {
        func limits(_ settings: inout ResolverSettings) {
            settings.limits.failureHold = UnboundContext.failureHold
        }
        try await withResolver(limits) { resolver, server in
            fill(server)
            let name = "loop.example"
            server.set(name, .txt, .records([.init(name: name, type: 5, data: DNSName.wire(name))]))
            _ = try await resolver.mx("site.example")
            _ = try? await resolver.txt(name)
            let result = await DNSOverload.outlast(atMost: .seconds(50)) { try? await resolver.mx(name) }
            #expect(result.value == nil && !result.isOverloaded)
        }
    }

    @Test("with recursion, timed-out lookups free their places")
    func renewal() async throws {
        let dead = LoopbackNameServer()
        defer { dead.stop() }
        dead.setAll(below: "dead.test", .silence)
        func recursive(_ settings: inout ResolverSettings) {
            guard case .forward(let servers) = exchange(&settings.mode, with: .recursive) else { return }
            settings.stubZones = [
                .init(name: "example", servers: servers),
                .init(name: "dead.test", servers: [.init(.v4(0x7F00_0001), port: dead.port)]),
            ]
            (settings.limits.slowLookups, settings.limits.patience) = (1, .milliseconds(5))
            settings.limits.timeout = .seconds(5)
        }
        try await withResolver(recursive) { resolver, server in
            fill(server)
            _ = try await resolver.mx("null.example")
            await #expect(throws: DNSError.self) { try await resolver.mx("a.dead.test") }
            let answer = try await BulkLookups.$areCurrent.withValue(true) {
                try await resolver.mx("site.example")
            }
            #expect(answer.values.count == 2 && resolver.statistics.timeouts == 1)
        }
    }

    @Test("a look-up ends in time, and its name is not asked again at once")
    func timeout() async throws {
        func limits(_ settings: inout ResolverSettings) {
            settings.limits.patience = .milliseconds(5)
            settings.limits.timeout = .milliseconds(50)
            settings.limits.failureHold = .seconds(600)
        }
        try await withResolver(limits) { resolver, server in
            server.setAll(below: "dead.example", .silence)
            for _ in 0..<3 {
                guard
                    case .temporary = await error({ () throws(DNSError) in
                        try await resolver.mx("a.dead.example")
                    })
                else {
                    Issue.record("no answer was taken for one")
                    return
                }
            }
            #expect(resolver.statistics.timeouts == 1)
            #expect(resolver.statistics.lookups == 1)
            #expect(resolver.statistics.cacheHits == 2)
        }
    }

    @Test("who is cancelled goes at once")
    func cancellation() async throws {
        try await withResolver { resolver, server in
            server.setAll(below: "dead.example", .silence)
            let task = Task { try await resolver.mx("a.dead.example") }
            await server.asked(1, below: "dead.example")
            task.cancel()
            await #expect(throws: DNSError.self) { try await task.value }
            let early = Task {
                withUnsafeCurrentTask { $0?.cancel() }
                _ = try await resolver.mx("b.dead.example")
            }
            await #expect(throws: DNSError.self) { try await early.value }
        }
    }

    @Test("closing answers everybody who waits")
    func closing() async throws {
        let server = LoopbackNameServer()
        defer { server.stop() }
        server.setAll(below: "dead.example", .silence)
        var settings = ResolverSettings()
        settings.mode = .forward([ResolverSettings.Server(.v4(0x7F00_0001), port: server.port)])
        settings.trustAnchor = .none
        let resolver = try UnboundResolver(settings)
        let tasks = (0..<20).map { number in Task { try await resolver.mx("n\(number).dead.example") } }
        await server.asked(20, below: "dead.example")
        await resolver.close()
        for task in tasks { await #expect(throws: DNSError.self) { try await task.value } }
        await #expect(throws: DNSError.temporary(detail: "the resolver is closed")) {
            try await resolver.mx("site.example")
        }
        await resolver.close()
    }

    @Test("hosts of the file are answered without DNS, in both directions")
    func hosts() async throws {
        let text =
            "127.0.0.1 localhost\n10.1.2.3\tInside.example inside # ours\n::5 inside.example\nnonsense\n"
        try await withResolver {
            $0.hosts = HostsFile(parsing: Array(text.utf8))
        } asking: { resolver, server in
            expectEqual(
                try await resolver.addressesV4("INSIDE.example").values.map(\.description), ["10.1.2.3"])
            expectEqual(try await resolver.addressesV6("inside.example").values.map(\.description), ["::5"])
            expectEqual(try await resolver.addressesV6("inside").values.isEmpty, true)
            expectEqual(
                try await resolver.names(of: IPAddress("10.1.2.3")!).values, ["inside.example", "inside"])
            #expect(server.count("inside.example") == 0)
            expectEqual(try await resolver.mx("inside.example").values.isEmpty, true)
        }
    }

    @Test(
        "a stub zone below a zone that libunbound has built in is asked too",
        arguments: ["corp.test", "lan.home.arpa", "1.168.192.in-addr.arpa"])
    func stubBelowBuiltInZone(zone: String) async throws {
        let stub = LoopbackNameServer()
        defer { stub.stop() }
        stub.set("5.\(zone)", .a, data: [[10, 0, 0, 7]])
        func settings(_ settings: inout ResolverSettings) {
            settings.mode = .recursive
            settings.stubZones = [.init(name: zone, servers: [.init(.v4(0x7F00_0001), port: stub.port)])]
        }
        try await withResolver(settings) { resolver, _ in
            expectEqual(try await resolver.addressesV4("5.\(zone)").values.map(\.description), ["10.0.0.7"])
        }
    }

    @Test("a stub zone is asked of its own servers, whatever the world says of it")
    func stubZone() async throws {
        let stub = LoopbackNameServer()
        defer { stub.stop() }
        stub.set("host.corp.test", .a, data: [[10, 0, 0, 7]])
        func settings(_ settings: inout ResolverSettings) {
            settings.stubZones = [
                ResolverSettings.StubZone(
                    name: "corp.test", servers: [.init(.v4(0x7F00_0001), port: stub.port)])
            ]
        }
        try await withResolver(settings) { resolver, server in
            server.set("host.other.test", .a, data: [[192, 0, 2, 7]])
            expectEqual(
                try await resolver.addressesV4("host.corp.test").values.map(\.description), ["10.0.0.7"])
            expectEqual(
                try await resolver.addressesV4("host.other.test").values.map(\.description), ["192.0.2.7"])
            #expect(server.count("host.corp.test") == 0)
            // A DNS list would count a query for each shorter name against its limit.
            stub.set("2.0.0.127.corp.test", .a, data: [[127, 0, 0, 2]])
            _ = try await resolver.addressesV4("2.0.0.127.corp.test")
            #expect(["127.corp.test", "2.0.0.127.corp.test"].map(stub.count) == [0, 1])
        }
    }
}

@Suite("Validation") struct ValidationTests {
    @Test("what DNSSEC proves is secure")
    func secure() async throws {
        try await withResolver {
            $0.trustAnchor = .records([SignedZone.trustAnchor])
        } asking: { resolver, server in
            SignedZone.fill(server)
            fill(server)
            #expect(resolver.warnings.isEmpty)
            expectEqual(try await resolver.mx("signed.example").isSecure, true)
            expectEqual(try await resolver.addressesV4("mx.signed.example").isSecure, true)
            let tlsa = try await resolver.tlsa("_25._tcp.mx.signed.example")
            #expect(tlsa.isSecure)
            #expect(
                tlsa.values == [
                    TLSARecord(usage: 3, selector: 1, matchingType: 1, association: Array(0..<32))
                ])
            expectEqual(try await resolver.mx("site.example").isSecure, false)
        }
    }

    @Test("what DNSSEC disproves is bogus, and stays apart from what fails for now")
    func bogus() async throws {
        try await withResolver {
            $0.trustAnchor = .records([SignedZone.trustAnchor])
        } asking: { resolver, server in
            SignedZone.fill(server, isTampered: true)
            expectEqual(try await resolver.mx("signed.example").isSecure, true)
            for _ in 0..<2 {
                guard
                    case .bogus = await error({ () throws(DNSError) in
                        try await resolver.addressesV4("mx.signed.example")
                    })
                else {
                    Issue.record("a forged address was believed")
                    return
                }
            }
            // The zone is signed, so an unsigned "no" is none.
            guard
                case .bogus = await error({ () throws(DNSError) in
                    try await resolver.mx("none.signed.example")
                })
            else {
                Issue.record("an unsigned denial was believed")
                return
            }
            #expect(resolver.statistics.bogus == 2)
        }
    }

    @Test("a forwarder without DNSSEC is named with its setting and the remedy, also before there is mail")
    func unsignedForwarder() async throws {
        try await withResolver {
            $0.trustAnchor = .records([SignedZone.trustAnchor])
        } asking: { resolver, server in
            server.set("signed.example", .mx, data: [[0, 10] + DNSName.wire("mx.signed.example")])
            #expect(resolver.signatureProblem == nil)
            guard
                case .bogus(let detail) = await error({ () throws(DNSError) in
                    try await resolver.mx("signed.example")
                })
            else {
                Issue.record("an unsigned answer was believed")
                return
            }
            #expect(detail.contains("`dns.forward` (127.0.0.1)"))
            #expect(detail.contains("`dns.trust-anchor: none`"))
            #expect(resolver.signatureProblem?.what.contains("dns.forward") == true)
        }
    }

    @Test("the probe reports a forwarder that fails or is silent, also after it has answered")
    func probe() async throws {
        try await withResolver {
            $0.limits.timeout = .seconds(60)
        } asking: { resolver, server in
            #expect(await resolver.probe(timeout: .seconds(60))?.what == nil)
            server.setAll(below: "arpa", .failure(2))
            let failing = await resolver.probe(timeout: .seconds(60))
            #expect(failing?.what.contains("`dns.forward` (127.0.0.1)") == true)
            server.setAll(below: "arpa", .silence)
            #expect(await resolver.probe(timeout: .milliseconds(1))?.what == failing?.what)
        }
    }

    @Test("validation goes on if the trust anchor file is emptied before a renewal")
    func emptiedAnchor() throws {
        let server = LoopbackNameServer()
        defer { server.stop() }
        SignedZone.fill(server)
        var template = Array("/tmp/chappe-anchor-XXXXXX".utf8CString)
        let file = mkstemp(&template)
        defer { _ = (close(file), unlink(template)) }
        let line = SignedZone.trustAnchor + "\n"
        try #require(write(file, line, line.utf8.count) > 0)
        var settings = ResolverSettings()
        settings.mode = .forward([ResolverSettings.Server(.v4(0x7F00_0001), port: server.port)])
        settings.trustAnchor = .file(String(decoding: template.dropLast().map { UInt8($0) }, as: UTF8.self))
        let context = try UnboundContext(settings)
        defer { context.delete() }
        let key = LookupKey(name: "signed.example", type: .mx)
        context.resolve(key)
        #expect(context.renew() == [key])

        try #require(ftruncate(file, 0) == 0)
        _ = context.renew()
        context.resolve(key)
        var outcome: LookupOutcome?
        while outcome == nil { outcome = context.process(timeout: nil).first?.outcome }
        #expect(outcome?.isSecure == true)
    }

    @Test(
        "without its trust anchor the resolver says so, and works",
        arguments: ["/nonexistent/root.key", "/dev/null"])
    func missingAnchor(path: String) async throws {
        try await withResolver {
            $0.trustAnchor = .file(path)
        } asking: { resolver, server in
            SignedZone.fill(server, isTampered: true)
            #expect(resolver.warnings.count == 1)
            #expect(resolver.warnings.first?.contains(path) == true)
            expectEqual(try await resolver.addressesV4("mx.signed.example").isSecure, false)
        }
    }

    @Test(
        "look-ups take at most half of the files that a process may open",
        arguments: [(1 << 20, 512), (4096, 512), (2048, 512), (1024, 256), (256, 36), (16, 16)]
    )
    func fitting(_ descriptors: Int, _ slow: Int) {
        let limits = ResolverLimits().fitting(descriptors: descriptors)
        #expect(limits.slowLookups == slow)
        #expect(limits.socketCount <= descriptors / 2 || descriptors < 256)
    }

    @Test(
        "as many threads run as the open files allow, and a warning names the limit for all",
        arguments: [(24_576, 16), (24_575, 15), (20_000, 12), (1024, 1)])
    func threadsWithin(_ descriptors: Int, _ threads: Int) {
        var settings = ResolverSettings()
        (settings.threadCount, settings.limits.promptLookups) = (16, 1024)
        let warning = settings.divideAmongThreads(descriptors: descriptors)
        #expect(settings.threadCount == threads && 2 * threads * settings.limits.socketCount <= descriptors)
        #expect(warning?.contains("at least 24576") == (threads < 16 ? true : nil))
    }

    @Test("settings that cannot work are told at start")
    func badSettings() {
        var settings = ResolverSettings()
        settings.trustAnchor = .none
        settings.mode = .forward([])
        #expect(throws: ResolverOpenError.self) { try UnboundResolver(settings) }
        settings.mode = .recursive
        settings.stubZones = [ResolverSettings.StubZone(name: "a..b", servers: [])]
        #expect(throws: ResolverOpenError.self) { try UnboundResolver(settings) }
        settings.stubZones = []
        settings.trustAnchor = .records(["this is no record"])
        #expect(throws: ResolverOpenError.self) { try UnboundResolver(settings) }
    }
}
