import Cryptography
import MailValues
import ReplicatedFacts
import Testing

@testable import Membership

@Suite("One signature for many entries")
struct OrderBatchTests {
    private let cluster = FrameTests.cluster
    private let signer = OperatorSigner(.generate())
    private var book: AdmissionBook { AdmissionBook(cluster: cluster, operatorKey: signer.root) }

    private func orders(_ kind: OrderKind = .entry) -> [Order] {
        (1...3).compactMap {
            Order(
                Order.Subject(kind, [$0]), number: 1, by: "ada", reason: "a test", cluster: cluster,
                signer: signer)
        }
    }

    private func batch(_ orders: [Order]) -> OrderBatch {
        OrderBatch(orders, cluster: cluster, signer: signer)
    }

    /// What a member accepts of a batch that has passed the wire.
    private func accepted(_ batch: OrderBatch, after earlier: [Order] = []) throws -> [Order] {
        let now = ClockReading(uptime: .start, wall: Timestamp(seconds: 1000))
        var exchange = StatementExchange(
            StatementBook(orders: OrderBook(cluster: cluster, operatorKey: signer.root), admissions: book))
        for order in earlier { exchange.keep(.order(order), now: now) }
        let message = try StatementMessage(StatementMessage(batch).wire)
        let outcome = exchange.receive(message, from: Ed25519PrivateKey.generate().node, now: now)
        return StatementMessage(statements: outcome.news).batch.orders
    }

    @Test("the orders arrive unchanged, with the signature of their batch and without it")
    func arrives() throws {
        #expect(batch(orders()).isSigned(for: book))
        #expect(try accepted(batch(orders())) == orders())
        #expect(try accepted(OrderBatch(orders(), signature: [])) == orders())
    }

    @Test("a member cannot change an order of a batch, or its signature")
    func changed() throws {
        var (text, signature) = (batch(orders()), batch(orders()))
        text.orders[2].payload = [1]
        signature.orders[2].signature[0] ^= 1
        for each in [text, signature] { #expect(try accepted(each) == Array(orders().prefix(2))) }
    }

    @Test("a batch vouches only for entries, and only with the key that they name")
    func limits() throws {
        #expect(!batch(orders(.block)).isSigned(for: book))
        let key = Ed25519PrivateKey.generate()
        let grants = try #require(signer.grant(for: key.publicKey, in: cluster))
        let granted = try #require(OperatorSigner(key, grants: grants, root: signer.root, in: cluster))
        for other in [OperatorSigner(key), granted] {
            #expect(!OrderBatch(orders(), cluster: cluster, signer: other).isSigned(for: book))
        }
    }

    @Test("a removed key cannot vouch for a new entry that repeats a listed signature")
    func removedKey() throws {
        var entry = orders()[0]
        let removal = try #require(
            Order(
                Order.Subject(.operatorKey, signer.root), number: 2, isLifted: true, by: "ada",
                reason: "stolen",
                payload: RemovedOperators.mark(of: entry.signature), cluster: cluster, signer: signer))
        entry.payload = [1]
        #expect(try accepted(batch([entry])) == [entry])
        #expect(try accepted(batch([entry]), after: [removal]).isEmpty)
    }
}
