import Cryptography
import MailValues
import ReplicatedFacts
import Testing

@testable import Membership

@Suite("Orders that have ended")
struct EndedOrderTests {
    @Test(
        "who was away while a short order held loses the older one that it replaced, from whomever it hears that"
    )
    func replaces() {
        var bench = StatementBench(3)
        for index in 0..<3 { bench.keep(StatementBench.order(1), at: index) }
        // Given while the third is away, and over when it is back.
        let release = StatementBench.order(1, number: 2, isLifted: true, expires: 1_000_500)
        for index in 0..<2 { bench.keep(release, at: index) }
        bench.run(seconds: 5)
        for index in 0..<3 {
            #expect(bench.number(1, at: index) == 2)
            #expect(bench.exchanges[index].book.orders.all(now: bench.clock.wall).isEmpty)
        }
        let agree = bench.agree()
        #expect(agree)
    }

    @Test("it is told as news where it ends an older one, and only there")
    func news() {
        var bench = StatementBench(2)
        bench.keep(StatementBench.order(1), at: 0)
        bench.now = 10_000
        let statements = [1, 2].map {
            Statement.order(StatementBench.order($0, number: 2, isLifted: true, expires: 1_000_500))
        }
        let outcome = bench.exchanges[0].receive(
            StatementMessage(statements: statements), from: node(1), now: bench.clock)
        #expect(outcome.news == [statements[0]] && outcome.refused == 0)
    }

    @Test("a full book keeps those that ended last, in whatever order they came")
    func bounded() {
        let orders = (0..<6).map { StatementBench.order($0, expires: 1_000 + Int64($0)) }
        let lasting = StatementBench.order(9)
        let now = Timestamp(milliseconds: 5_000)
        for turn in 0..<6 {
            var book = OrderBook(
                cluster: StatementBench.cluster, operatorKey: StatementBench.key.publicKey, countMost: 3)
            for order in orders[turn...] + orders[..<turn] { #expect(book.take(order, now: now) == .known) }
            #expect(book.take(lasting, now: now) == .taken(lasting))
            for order in orders { #expect(book.take(order, now: now) == .known) }
            #expect(Set(book.known) == [lasting, orders[4], orders[5]])
        }
        var full = OrderBook(
            cluster: StatementBench.cluster, operatorKey: StatementBench.key.publicKey, countMost: 1)
        #expect(full.take(lasting, now: now) == .taken(lasting))
        #expect(full.take(StatementBench.order(8), now: now) == .refused)
        #expect(full.take(orders[0], now: now) == .known)
        #expect(Array(full.known) == [lasting])
    }

    @Test("an order may last for as long as its fact, and a day of that is a day")
    func longest() {
        #expect(Order.daysLongest == 3650 && Order.lifetimeLongest == .seconds(3650 * 86_400))
    }
}
