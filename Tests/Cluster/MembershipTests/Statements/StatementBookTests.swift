import Cryptography
import MailValues
import Testing

@testable import Membership

@Suite("The book of statements")
struct StatementBookTests {
    @Test("the sum covers exactly the orders that the book holds, after one is replaced or displaced")
    func sum() {
        let orders = OrderBook(
            cluster: StatementBench.cluster, operatorKey: StatementBench.key.publicKey, countMost: 2)
        var book = StatementBook(orders: orders, admissions: StatementBench.book().admissions)
        for order in [
            StatementBench.order(1), StatementBench.order(2, expires: 1), StatementBench.order(1),
            StatementBench.order(1, number: 2), StatementBench.order(3), StatementBench.order(4),
        ] {
            _ = book.take(.order(order), now: Timestamp(seconds: 1))
            let expected = book.orders.known.reduce(0) { $0 &+ Statement.order($1).id }
            var restarted = StatementBook(orders: book.orders, admissions: book.admissions)
            let sums = [book.index(.order).sum, book.sums().orders, restarted.sums().orders]
            #expect(sums == [expected, expected, expected])
        }
    }
}
