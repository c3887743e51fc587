import AdminProtocol
import MailValues
import RoutingPolicy
import Services
import Synchronization
import TestSupport
import Testing

@testable import RecipientSources

private final class FakeServer: RecipientServer {
    let name = "fake"
    let mayAcceptEverybody: Bool
    let state = Mutex((names: Set(["anna", "c++"]), always: ServerAnswer?.none, asked: 0))

    init(isProbed: Bool) { mayAcceptEverybody = isProbed }

    var asked: Int { state.withLock { $0.asked } }

    func ask(_ address: LookupAddress) async -> ServerAnswer {
        await Task.yield()
        return state.withLock {
            $0.asked += 1
            return $0.always ?? .exists($0.names.contains(address.name))
        }
    }

    func list(_ receive: ([LookupAddress]) -> Void) -> String? {
        receive(["Listed@Example.org"].compactMap { LookupAddress($0) })
        return nil
    }
}

private struct Site {
    let clock = ManualClock()
    let settings = RecipientSource(.ldap(directory: "company", acceptsDisabled: false))
    let server: FakeServer
    let source: CachedSource

    init(isProbed: Bool = false) {
        server = FakeServer(isProbed: isProbed)
        source = CachedSource(settings, server) { [clock] in clock.now }
    }

    func ask(_ names: String..., network: UInt32 = 1) async -> [Bool?] {
        var answers: [Bool?] = []
        for mailbox in names.map({ Mailbox(localPart: $0, domain: Domain("example.org")) }) {
            var answer = source.cached(mailbox)
            if answer == nil { answer = await source.exists(mailbox, client: .v4(network << 8)) }
            answers.append(answer)
        }
        return answers
    }
}

@Suite("The rules for every source of recipients")
struct CachedSourceTests {
    private let site = Site()

    @Test("case, quotes and tags cause no further lookup, and a name may contain a plus")
    func spellings() async {
        #expect(await site.ask("anna+a", "ANNA", "\"anna\"", "anna+b+c") == [true, true, true, true])
        #expect(site.server.asked == 1)
        #expect(await site.ask("c++", "c", "a+b+c+d+e+f") == [true, false, false])
        #expect(site.server.asked == 7)
    }

    @Test("a no expires sooner than a yes")
    func expiry() async {
        #expect(await site.ask("anna", "bob") == [true, false])
        site.server.state.withLock { $0.names = ["bob"] }
        #expect(await site.ask("anna", "bob") == [true, false])
        site.clock.advance(by: site.settings.unknownLife)
        #expect(await site.ask("anna", "bob") == [true, true])
        site.clock.advance(by: site.settings.knownLife)
        #expect(await site.ask("anna", "bob") == [false, true])
    }

    @Test("after a failure, known and listed recipients exist, and others get no answer")
    func failure() async {
        await site.source.maintain(nil)
        _ = await site.ask("anna", "bob")
        site.clock.advance(by: site.settings.knownLife)
        site.server.state.withLock { $0.always = .failed("down") }
        #expect(await site.ask("anna", "bob", "carl", "listed+tag") == [true, nil, nil, true])
        #expect(site.source.health.failure == "down")
    }

    @Test("addresses that confuse the server do not turn it off for others")
    func unclear() async {
        site.server.state.withLock { $0.always = .unclear("400") }
        #expect(await site.ask("a", "b", "c", "d") == [nil, nil, nil, nil])
        site.server.state.withLock { $0.always = nil }
        #expect(await site.ask("anna") == [true])
    }

    @Test("guesses are limited, and one network cannot use up the limit")
    func guesses() async {
        for number in 0..<500 { _ = await site.ask("guess\(number)") }
        #expect(site.server.asked == 100)
        #expect(await site.ask("anna") + site.ask("anna", network: 2) == [nil, true])
        for number in 500..<1000 as Range<UInt32> { _ = await site.ask("guess\(number)", network: number) }
        #expect(site.server.asked == 200)
        #expect(site.source.problems.contains { $0.what.contains("limit") })
        site.clock.advance(by: .seconds(1))
        #expect(await site.ask("bob", network: 2) == [false])
    }

    @Test("a mailing to a thousand recipients that exist is not limited")
    func mailing() async {
        site.server.state.withLock { $0.always = .exists(true) }
        for number in 0..<1000 { #expect(await site.ask("user\(number)") == [true]) }
    }

    @Test("clients that ask at the same time share one lookup")
    func sharing() async {
        await withDiscardingTaskGroup { group in
            for _ in 0..<50 { group.addTask { #expect(await site.ask("anna") == [true]) } }
        }
        #expect(site.server.asked == 1)
    }

    @Test("a server that refuses unknown recipients gets few probes")
    func fewProbes() async {
        let site = Site(isProbed: true)
        for (pause, count) in [
            (.zero, 1), (CachedSource.probeInterval, 1), (CachedSource.probeIntervalAfterRefusal, 2),
        ] as [(Duration, Int)] {
            site.clock.advance(by: pause)
            await site.source.maintain(Domain("example.org"))
            #expect(site.server.asked == count)
        }
    }

    @Test("a server that accepts everybody is reported, and is asked again only later")
    func everybody() async {
        let site = Site(isProbed: true)
        site.server.state.withLock { $0.always = .exists(true) }
        await site.source.maintain(Domain("example.org"))
        #expect(await site.ask("a", "b") == [true, true] && site.server.asked == 1)
        #expect(
            site.source.problems.first?.what.hasPrefix("fake accepts every recipient of example.org") == true)
        site.server.state.withLock { $0.always = nil }
        site.clock.advance(by: CachedSource.probeInterval)
        #expect(await site.ask("a") == [false])
        #expect(site.source.problems.allSatisfy { $0.severity == .ok })
    }
}
