import Cryptography
import MailValues
import ReplicatedFacts
import Testing

@testable import Membership

@Suite("Statements that prove themselves")
struct StatementExchangeTests {
    struct Case: CustomTestStringConvertible {
        var common: Int
        var first: Int
        var second: Int
        /// Seconds until both hold the same, and octets that it may cost besides the statements themselves.
        var seconds: Int
        var octets: Int
        var testDescription: String { "\(common) common, \(first) and \(second) of one alone" }
    }

    static let cases = [
        Case(common: 0, first: 1, second: 0, seconds: 3, octets: 800),
        Case(common: 10, first: 1, second: 1, seconds: 3, octets: 1_500),
        Case(common: 64, first: 0, second: 1, seconds: 3, octets: 4_000),
        Case(common: 2_000, first: 1, second: 0, seconds: 3, octets: 6_000),
        Case(common: 2_000, first: 3, second: 2, seconds: 3, octets: 16_000),
        Case(common: 0, first: 1_500, second: 0, seconds: 10, octets: 60_000),
        Case(common: 100, first: 700, second: 900, seconds: 20, octets: 200_000),
    ]

    @Test("two members end with the same statements, in few octets where little differs", arguments: cases)
    func evens(row: Case) {
        var bench = StatementBench(2)
        for name in 0..<row.common + row.first { bench.keep(StatementBench.order(name), at: 0) }
        for name in 0..<row.common { bench.keep(StatementBench.order(name), at: 1) }
        for name in 0..<row.second { bench.keep(StatementBench.order(100_000 + name), at: 1) }
        bench.run(seconds: row.seconds)
        let agree = bench.agree()
        #expect(agree)
        #expect(
            bench.exchanges[0].book.orders.all(now: bench.clock.wall).count == row.common + row.first
                + row.second)
        let statements =
            (row.first + row.second) * (Statement.order(StatementBench.order(1)).octets.count + 3)
        #expect(bench.octets.reduce(0, +) <= statements + row.octets)
        let sent = bench.octets.count
        bench.run(seconds: 60)
        #expect(bench.octets.count == sent, "who holds the same has nothing to say")
    }

    @Test("what one of three hides, and says that it does not exist, the other brings")
    func hidden() {
        var bench = StatementBench(3)
        bench.keep(StatementBench.order(1), at: 2)
        // The liar says of itself whatever the one that lacks it says.
        bench.liars[0] = bench.sums(1)
        bench.run(seconds: 3)
        #expect(bench.number(1, at: 1) == 1)
    }

    @Test("who claims other statements for ever costs a message now and then, at longer and longer intervals")
    func claims() {
        var bench = StatementBench(2)
        for name in 0..<5_000 { bench.keep(StatementBench.order(name), at: 1) }
        bench.liars[0] = StatementSums(orders: 1, admissions: 2)
        bench.run(seconds: 3_600)
        #expect(bench.octets.count <= 3_600 / 30 + 6)
        #expect(bench.octets.allSatisfy { $0 < 1_000 })
    }

    @Test("who asks for everything again and again gets no more than its share")
    func greedy() throws {
        var bench = StatementBench(2)
        for name in 0..<400 { bench.keep(StatementBench.order(name, payload: 10_000), at: 1) }
        let all = StatementMessage(
            parts: (0..<200).map { _ in .init(.order, 0 ... .max, .ids([], asks: true)) })
        var sent = 0
        for second in 0..<100 {
            bench.now = Int64(second) * 1_000
            for _ in 0..<20 {
                let reply = bench.exchanges[1].receive(all, from: node(0), now: bench.clock).reply
                guard let reply else { continue }
                let octets = Frame(
                    cluster: StatementBench.cluster, sender: FrameTests.sender, body: .statements(reply)
                ).octets.count
                #expect(octets < 300_000)
                sent += octets
            }
        }
        #expect(sent > 1 << 20, "an honest one that lacks much is served")
        let settings = StatementSettings()
        #expect(sent < settings.allowanceOctets + 100 * settings.allowanceOctetsPerSecond + (1 << 20))
    }

    @Test("an order that was superseded or is over holds no more, whoever still has it")
    func old() {
        var bench = StatementBench(2)
        bench.keep(StatementBench.order(1, number: 5, isLifted: true), at: 0)
        bench.keep(StatementBench.order(1, number: 4), at: 1)
        bench.keep(StatementBench.order(2, expires: 1_001_500), at: 1)
        let stale = StatementMessage(statements: [.order(StatementBench.order(1, number: 4))])
        let outcome = bench.exchanges[0].receive(stale, from: node(1), now: bench.clock)
        #expect(outcome.news.isEmpty && outcome.refused == 0 && bench.number(1, at: 0) == 5)
        bench.run(seconds: 10)
        #expect(bench.number(1, at: 0) == 5 && bench.number(1, at: 1) == 5)
        #expect(bench.number(2, at: 0) == 1, "it is over, and may have replaced another")
        #expect(bench.exchanges[0].book.orders.all(now: bench.clock.wall).count == 1)
        let agree = bench.agree()
        #expect(agree)
        let late = StatementMessage(statements: [.order(StatementBench.order(2, expires: 1_001_500))])
        #expect(bench.exchanges[0].receive(late, from: node(1), now: bench.clock).news.isEmpty)
    }

    @Test(
        "a statement that is not the operator's is counted and not held, and after a few of them no more is read"
    )
    func forged() {
        var bench = StatementBench(2)
        let other = Ed25519PrivateKey(seed: [UInt8](repeating: 98, count: 32))!
        let forged = (0..<100).map { Statement.order(StatementBench.order($0, key: other)) }
        let good = Statement.order(StatementBench.order(1_000))
        let before = bench.sums(0)
        let outcome = bench.exchanges[0].receive(
            StatementMessage(statements: forged + [good]), from: node(1), now: bench.clock)
        #expect(outcome.news.isEmpty && outcome.refused == StatementSettings().refusalsMost)
        #expect(bench.sums(0) == before)
        let few = bench.exchanges[0].receive(
            StatementMessage(statements: forged.prefix(2) + [good]), from: node(1), now: bench.clock)
        #expect(few.news == [good] && few.refused == 2)
    }

    @Test("two of which one has no room for what it lacks do not go on for ever")
    func full() {
        var settings = StatementSettings()
        settings.refusalsMost = 1_000
        var bench = StatementBench(2, settings: settings)
        // Nothing of the first is ever believed by the second: as if its book were full.
        let other = Ed25519PrivateKey(seed: [UInt8](repeating: 98, count: 32))!
        let alien = StatementBook(
            orders: OrderBook(cluster: StatementBench.cluster, operatorKey: other.publicKey),
            admissions: AdmissionBook(cluster: StatementBench.cluster, operatorKey: other.publicKey))
        bench.exchanges[1] = StatementExchange(alien, settings: settings)
        for name in 0..<100 {
            bench.keep(StatementBench.order(name), at: 0)
            bench.keep(StatementBench.order(name, key: other), at: 1)
        }
        bench.run(seconds: 600)
        #expect(bench.octets.count < 2 * 600 / 30 * 80)
    }

    @Test("an eviction reaches who holds the evicted member's admission, and not the other way round")
    func evictions() throws {
        var town = Town()
        let attempt = town.attempt(town.token(number: 2))
        _ = town.requestJoin(attempt)
        let evicted = attempt.admission.node
        let admission = try #require(town.book.admission(of: evicted))
        let orders = OrderBook(cluster: town.cluster, operatorKey: town.operatorKey.publicKey)
        var bench = StatementBench(2)
        for index in 0..<2 {
            bench.exchanges[index] = StatementExchange(StatementBook(orders: orders, admissions: town.book))
        }
        let eviction = try #require(
            Order(
                Order.Subject(.eviction, evicted.octets), number: 3, by: "ada", reason: "gone",
                cluster: town.cluster, key: town.operatorKey))
        bench.keep(eviction, at: 0)
        bench.run(seconds: 3)
        for index in 0..<2 {
            let book = bench.exchanges[index].book.admissions
            #expect(book.isEvicted(evicted) && book.members == [town.founder.node])
            let again = bench.exchanges[index].receive(
                StatementMessage(statements: [.admission(admission)]), from: node(1), now: bench.clock)
            #expect(again.news.isEmpty && again.refused == 0)
        }
    }

    @Test("an admission that was hidden is brought by another")
    func admissions() throws {
        var town = Town()
        let attempt = town.attempt(town.token(number: 2))
        let before = town.book
        _ = town.requestJoin(attempt)
        let orders = OrderBook(cluster: town.cluster, operatorKey: town.operatorKey.publicKey)
        var bench = StatementBench(2)
        bench.exchanges[0] = StatementExchange(StatementBook(orders: orders, admissions: before))
        bench.exchanges[1] = StatementExchange(StatementBook(orders: orders, admissions: town.book))
        bench.run(seconds: 3)
        #expect(bench.exchanges[0].book.admissions.isMember(attempt.admission.node))
    }
}

@Suite("Statements on the wire")
struct StatementWireTests {
    private static let messages = [
        StatementMessage(),
        StatementMessage(parts: [
            .init(.order, 0 ... .max, .sum(7)), .init(.admission, 5...9, .ids([5, 9, .max], asks: true)),
            .init(.order, 3...3, .ids([], asks: false)),
        ]),
        StatementMessage(statements: [
            .order(StatementBench.order(1)), .order(StatementBench.order(2, isLifted: true)),
        ]),
    ]

    private func frame(_ message: StatementMessage) -> Frame {
        Frame(cluster: FrameTests.cluster, sender: FrameTests.sender, body: .statements(message))
    }

    @Test(
        "what is written is read again; cut or bent anywhere it is refused or read, and nothing breaks",
        arguments: messages)
    func coding(message: StatementMessage) throws {
        let octets = frame(message).octets
        #expect(try Frame(decoding: octets) == frame(message))
        for cut in octets.indices { _ = try? Frame(decoding: Array(octets[..<cut])) }
        for index in octets.indices {
            var bent = octets
            bent[index] ^= 0x55
            _ = try? Frame(decoding: bent)
        }
    }

    @Test("more than anybody means is refused before it is built, and kinds of a later version are skipped")
    func bounds() throws {
        let part = StatementMessage.Part(.order, 0...9, .sum(1))
        let many = StatementMessage(parts: Array(repeating: part, count: StatementMessage.partsLongest + 1))
        #expect(throws: FrameError.malformed("number of parts")) { try Frame(decoding: frame(many).octets) }
        let ids = [UInt64](repeating: 1, count: StatementMessage.idsLongest + 1)
        let long = StatementMessage(parts: [.init(.order, 0...9, .ids(ids, asks: false))])
        #expect(throws: FrameError.malformed("number of ids")) { try Frame(decoding: frame(long).octets) }
        var wire = StatementMessage(parts: [part]).wire
        wire.ranges[0].kind = 9
        #expect(try StatementMessage(wire) == StatementMessage())
        wire.ranges[0].kind = 0
        wire.ranges[0].first = 10
        #expect(throws: FrameError.malformed("range of statements")) { try StatementMessage(wire) }
        wire = StatementMessage().wire
        wire.orders = [data([1, 2, 3])]
        #expect(throws: FrameError.malformed("order")) { try StatementMessage(wire) }
    }

    @Test("sums ride along with the rounds, and a member of the version before has none")
    func sums() throws {
        let sums = StatementSums(orders: 0, admissions: 7)
        for message in [
            GossipMessage.summary(3, statements: sums),
            .digest(FactDigest(entries: []), asks: true, statements: sums),
        ] {
            let read = try GossipMessage(message.wire)
            #expect(read == message && read.statements == sums)
            var before = message.wire
            before.clearOrders()
            before.clearAdmissions()
            #expect(try GossipMessage(before).statements == nil)
        }
    }
}
