import Cryptography
import MailValues
import Testing

@testable import Membership

@Suite("Several operators' keys")
struct OperatorKeyTests {
    private let cluster = FrameTests.cluster
    private let now = Timestamp(seconds: 1_000)

    private static func key(_ number: UInt8) -> Ed25519PrivateKey {
        Ed25519PrivateKey(seed: [UInt8](repeating: number, count: 32))!
    }

    private let first = OperatorSigner(Self.key(1))

    /// Another operator, and the order that makes him one.
    private func added(
        _ number: UInt8, by giver: OperatorSigner, at time: UInt64 = 10
    ) throws -> (signer: OperatorSigner, order: Order) {
        let key = Self.key(number)
        let grants = try #require(giver.grant(for: key.publicKey, in: cluster))
        let order = try self.order(.operatorKey, key.publicKey, time, by: giver, payload: grants)
        let signer = OperatorSigner(key, grants: grants, root: first.root, in: cluster)
        return (try #require(signer), order)
    }

    private func order(
        _ kind: OrderKind, _ subject: [UInt8], _ number: UInt64, isLifted: Bool = false,
        by signer: OperatorSigner, payload: [UInt8] = []
    ) throws -> Order {
        try #require(
            Order(
                Order.Subject(kind, subject), number: number, isLifted: isLifted, by: "ada", reason: "a test",
                payload: payload, cluster: cluster, signer: signer))
    }

    private func removal(
        of key: [UInt8], _ book: OrderBook, _ number: UInt64, by signer: OperatorSigner
    ) throws -> Order {
        let admissions = AdmissionBook(cluster: cluster, operatorKey: first.root)
        let marks = OperatorSignatures.marks(by: key, orders: book, admissions: admissions, now: now)
        return try order(.operatorKey, key, number, isLifted: true, by: signer, payload: marks)
    }

    private func book(_ orders: [Order] = []) -> OrderBook {
        var book = OrderBook(cluster: cluster, operatorKey: first.root)
        for order in orders { _ = book.take(order, now: now) }
        return book
    }

    @Test("a key that was added commands before anybody has heard that it was, and so does one that it adds")
    func proves() throws {
        let second = try added(2, by: first)
        let third = try added(3, by: second.signer)
        for signer in [first, second.signer, third.signer] {
            let block = try order(.block, [4, 32, 192, 0, 2, 1], 20, by: signer)
            #expect(OrderFact(octets: OrderFact(block).octets)?.order == block)
            var book = self.book()
            #expect(book.take(block, now: now) == .taken(block))
            var bent = block
            bent.signature[bent.signature.count - 1] ^= 1
            #expect(self.book([bent]).all(now: now).isEmpty)
        }
        #expect(!first.sign([1]).isEmpty && first.sign([1]).count == Ed25519.signatureOctets)
    }

    @Test("a key that nobody added commands nothing, whatever it brings along")
    func stranger() throws {
        let stranger = OperatorSigner(Self.key(9))
        let forged = try #require(stranger.grant(for: Self.key(8).publicKey, in: cluster))
        #expect(OperatorSigner(Self.key(8), grants: forged, root: first.root, in: cluster) == nil)
        let order = try self.order(.block, [4, 32, 192, 0, 2, 1], 20, by: stranger)
        var book = self.book()
        #expect(book.take(order, now: now) == .refused)
    }

    @Test("a row of grants has an end")
    func tooFar() throws {
        var signer = first
        for number in 2..<(2 + UInt8(OperatorSeal.grantsMost)) {
            signer = try added(number, by: signer).signer
        }
        #expect(signer.grant(for: Self.key(99).publicKey, in: cluster) == nil)
    }

    @Test(
        "when the first key is replaced, what it ordered holds, and nothing more that it signs, by whatever number"
    )
    func replaced() throws {
        let second = try added(2, by: first)
        let kept = try order(.block, [4, 32, 192, 0, 2, 1], 11, by: first)
        let before = book([second.order, kept])
        let removal = try self.removal(of: first.root, before, 12, by: second.signer)
        let late = try order(.block, [4, 32, 192, 0, 2, 2], 5, by: first)
        let more = try order(.block, [4, 32, 192, 0, 2, 3], 13, by: second.signer)
        // Who was away hears all of it in any order.
        for words in [[removal, kept, second.order, more, late], [more, removal, late, second.order, kept]] {
            let book = self.book(words)
            #expect(Set(book.all(now: now)) == [removal, kept, second.order, more])
            #expect(book.removedOperators.contains(first.root))
        }
        // Added anew it commands again.
        let again = try order(.operatorKey, first.root, 14, by: second.signer)
        #expect(self.book([removal, again, late]).all(now: now).contains(late))
    }

    @Test(
        "who held an order that the removal of its key does not list drops it, so that all members hold the same"
    )
    func unlisted() throws {
        let second = try added(2, by: first)
        let third = try added(3, by: first)
        let kept = try order(.block, [4, 32, 192, 0, 2, 1], 11, by: first)
        let over = try #require(
            Order(
                Order.Subject(.block, [4, 32, 192, 0, 2, 4]), number: 12, isLifted: true, by: "ada",
                reason: "a test", expires: now, cluster: cluster, signer: first))
        let asked = book([second.order, third.order, kept, over])
        let removal = try self.removal(of: first.root, asked, 20, by: second.signer)
        // Signed by the old key, and not known where the removal was given.
        let late = try order(.block, [4, 32, 192, 0, 2, 2], 13, by: first)
        let against = try order(.operatorKey, third.order.subject.octets, 14, isLifted: true, by: first)
        var away = book([second.order, third.order, kept, over, late, against])
        #expect(away.removedOperators.contains(third.order.subject.octets))
        #expect(away.take(removal, now: now) == .taken(removal))
        let dropped = away.takeDropped()
        #expect(Set(dropped) == [late, against])
        #expect(!away.removedOperators.contains(third.order.subject.octets))
        #expect(Set(away.known) == [second.order, kept, over, removal])
        // A newcomer refuses nothing of what the others offer.
        var fresh = book([removal])
        for order in away.known { #expect(fresh.take(order, now: now) != .refused) }
        let end = late.withdrawn(at: now)
        #expect(end.isOver(at: now) && end.isLifted && end.number > late.number)
    }

    @Test("a key that removes itself is still removed after another one was")
    func itself() throws {
        let second = try added(2, by: first)
        let third = try added(3, by: first)
        var held = book([second.order, third.order])
        let own = try removal(of: first.root, held, 20, by: first)
        #expect(held.take(own, now: now) == .taken(own))
        let other = try removal(of: third.order.subject.octets, held, 21, by: second.signer)
        #expect(held.take(other, now: now) == .taken(other))
        #expect(held.known.contains(own))
        #expect(held.take(try order(.block, [4, 32, 192, 0, 2, 2], 22, by: first), now: now) == .refused)
    }

    @Test("a removed key lets nobody in, and whom it let in stays")
    func doors() throws {
        var town = Town()
        let operatorKey = OperatorSigner(town.operatorKey)
        let key = Self.key(2)
        let grants = try #require(operatorKey.grant(for: key.publicKey, in: town.cluster))
        let second = try #require(
            OperatorSigner(key, grants: grants, root: operatorKey.root, in: town.cluster))
        func token(_ number: UInt64, by signer: OperatorSigner) throws -> Token {
            let token = Token(
                cluster: town.cluster, signer: signer, sponsor: town.founder.node,
                linkKey: town.founderLink,
                number: number, expires: Timestamp(seconds: 4_600), using: &town.dice)
            return try #require(Token(token.text), "it stands on a command line")
        }
        let good = try token(2, by: second)
        let early = town.attempt(good)
        #expect(town.requestJoin(early).refusal == nil)
        var words = StatementBook(
            orders: OrderBook(cluster: town.cluster, operatorKey: operatorKey.root), admissions: town.book)
        let marks = OperatorSignatures.marks(
            by: key.publicKey, orders: words.orders, admissions: town.book, now: town.now)
        let removal = try #require(
            Order(
                Order.Subject(.operatorKey, key.publicKey), number: 3, isLifted: true, by: "ada",
                reason: "gone", payload: marks, cluster: town.cluster, signer: operatorKey))
        let tooLate = try token(4, by: second)
        let late = town.attempt(tooLate, name: "three", link: 3)
        _ = words.take(.order(removal), now: town.now)
        town.book = words.admissions
        #expect(town.requestJoin(late).refusal == .wrong)
        let admission = try #require(town.book.admission(of: early.admission.node))
        var fresh = AdmissionBook(cluster: town.cluster, operatorKey: operatorKey.root)
        fresh.removedOperators = words.orders.removedOperators
        let taking = fresh.take(admission)
        #expect(taking == .taken)
    }
}
