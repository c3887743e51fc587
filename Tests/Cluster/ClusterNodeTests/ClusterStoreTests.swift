import Cryptography
import MailValues
import Membership
import QueueEngine
import TestSupport
import Testing

@testable import ClusterNode

@Suite("What a node remembers of its cluster")
struct ClusterStoreTests {
    private final class InlineLane: Lane {
        func run(_ job: @escaping @Sendable () -> Void) { job() }
    }

    private let queue: MemoryQueue
    private let operatorKey = Ed25519PrivateKey.generate()
    private let identity: Ed25519PrivateKey
    private let cluster: ClusterID
    private var store: ClusterStore { ClusterStore(queue, lane: InlineLane()) }

    init() { self.init(sharing: MemoryQueue(), Ed25519PrivateKey.generate()) }

    /// Another cluster for the same node.
    private init(sharing queue: MemoryQueue, _ identity: Ed25519PrivateKey) {
        self.queue = queue
        self.identity = identity
        var random = SecureRandom()
        cluster = ClusterID(using: &random)
    }

    private func founded() -> AdmissionBook {
        var random = SecureRandom()
        let linkKey = [UInt8](repeating: 7, count: 32)
        let token = Token(
            cluster: cluster, operator: operatorKey, sponsor: identity.node, linkKey: linkKey, number: 1,
            expires: Timestamp(seconds: 1000), using: &random)
        let link = LinkCertificate(linkKey: linkKey, serial: 1, by: identity, in: cluster)
        var book = AdmissionBook(cluster: cluster, operatorKey: operatorKey.publicKey)
        #expect(
            book.take(Admission.founding(token, name: "anna", link: link, identity: identity)) == .taken)
        return book
    }

    @Test("a node that never was in a cluster remembers none")
    func nothing() throws { #expect(try store.load() == nil) }

    @Test("members, evictions and incarnations come back as they were")
    func comesBack() async throws {
        #expect(await store.found(founded()) == nil)
        #expect(await store.persist(incarnation: 5) == nil)
        let other = Ed25519PrivateKey.generate().node
        #expect(await store.persist(seen: 9, of: other) == nil)
        let gone = Claim(node: other, incarnation: 8, refutation: 2, state: .left)
        #expect(await store.persist(departed: gone) == nil)
        var content = try #require(try store.load())
        #expect(content.book.cluster == cluster)
        #expect(content.book.operatorKey == operatorKey.publicKey)
        #expect(content.book.members == [identity.node])
        #expect(content.incarnation == 5)
        #expect(content.seen == [other: 9] && content.departed == [other: gone] && !content.hasLeft)
        for claim in [Claim(node: other, incarnation: 9, state: .left, signature: [1, 2]), gone] {
            #expect(await store.persist(departed: claim) == nil)
            #expect(try store.load()?.departed == [other: claim])
        }

        #expect(await store.evict(identity.node, number: 2) == nil)
        content = try #require(try store.load())
        #expect(content.book.members == [])
        #expect(content.book.isEvicted(identity.node))
    }

    @Test(
        "the progress count rises while there is mail, is stored before it is sent, and outlasts a new join")
    func progress() async throws {
        #expect(await store.found(founded()) == nil)
        var recorder = ProgressRecorder(ProgressBook(), store: store)
        let steps: [(queued: Int, transactions: Int, count: UInt64?)] = [
            (0, 0, nil), (1, 0, 1), (1, 0, 2), (0, 1, 3), (0, 1, nil), (0, 2, 4),
        ]
        for step in steps {
            let activity = QueueActivity(queuedMessages: step.queued, transactions: step.transactions)
            let count = await recorder.record(activity, marks: [:])
            #expect(count == step.count)
            if let count { #expect(try store.load()?.progress.storedCount == count) }
        }
        queue.fail(1, with: .sick(detail: "the sync failed"))
        #expect(await recorder.record(QueueActivity(queuedMessages: 1), marks: [:]) == nil)
        let mark = ProgressMark(incarnation: 1, count: 7, by: operatorKey, in: cluster)
        #expect(await recorder.record(nil, marks: [mark.node: mark]) == nil)
        #expect(try store.load()?.progress.newest == [mark.node: mark])
        #expect(await store.found(founded()) == nil)
        let progress = try #require(try store.load()).progress
        #expect(progress.storedCount == 4 && progress.newest.isEmpty)
    }

    @Test("the orders of a welcome are there after a restart")
    func welcomed() async throws {
        let order = try #require(
            Order(
                Order.Subject(.eviction, Ed25519PrivateKey.generate().node.octets), number: 2, by: "ada",
                reason: "gone", cluster: cluster, key: operatorKey))
        #expect(await store.found(founded(), orders: [order]) == nil)
        #expect(try store.load()?.orders == [order])
    }

    @Test("who comes into another cluster remembers nothing of the first but how often it has started")
    func another() async throws {
        #expect(await store.found(founded()) == nil)
        #expect(await store.persist(incarnation: 5) == nil)
        #expect(await store.evict(Ed25519PrivateKey.generate().node, number: 3) == nil)
        #expect(await store.leave() == nil)
        let second = ClusterStoreTests(sharing: queue, identity)
        #expect(await second.store.found(second.founded()) == nil)
        let content = try #require(try store.load())
        #expect(content.book.cluster == second.cluster)
        #expect(content.book.members == [identity.node])
        #expect(content.book.allEvictions.isEmpty)
        #expect(!content.hasLeft && content.incarnation == 5)
    }

    @Test("who leaves by itself is in no cluster, and remembers how often it has started")
    func departs() async throws {
        #expect(await store.found(founded()) == nil)
        #expect(await store.persist(incarnation: 5) == nil)
        #expect(await store.depart() == nil)
        #expect(try store.load() == nil)
        let second = ClusterStoreTests(sharing: queue, identity)
        #expect(await second.store.found(second.founded()) == nil)
        #expect(try store.load()?.incarnation == 5)
    }

    @Test("an order that the members dropped is gone after a restart")
    func forgets() async throws {
        let orders = try [1, 2].map { host in
            try #require(
                Order(
                    Order.Subject(.block, [4, 32, 192, 0, 2, host]), number: 2, by: "ada", reason: "a test",
                    cluster: cluster, key: operatorKey))
        }
        #expect(await store.found(founded(), orders: orders) == nil)
        await store.forget([orders[0]])
        #expect(try store.load()?.orders == [orders[1]])
    }

    @Test(
        "orders by another operator's key lie where version 0.1.0 does not look, and the newest alone is there"
    )
    func granted() async throws {
        let second = Ed25519PrivateKey.generate()
        let first = OperatorSigner(operatorKey)
        let grants = try #require(first.grant(for: second.publicKey, in: cluster))
        let granted = try #require(OperatorSigner(second, grants: grants, root: first.root, in: cluster))
        func order(_ number: UInt64, by signer: OperatorSigner) throws -> Order {
            try #require(
                Order(
                    Order.Subject(.block, [4, 32, 192, 0, 2, 1]), number: number, by: "ada", reason: "a test",
                    cluster: cluster, signer: signer))
        }
        #expect(await store.found(founded(), orders: [try order(1, by: first)]) == nil)
        for (number, signer, count) in [(2, granted, 0), (3, first, 1)] as [(UInt64, OperatorSigner, Int)] {
            let newest = try order(number, by: signer)
            #expect(await store.keep([newest]) == nil)
            #expect(try store.load()?.orders == [newest])
            var known = 0
            try queue.notes(under: Array("cluster/order/".utf8)) { _, _ in
                known += 1
                return true
            }
            #expect(known == count)
        }
    }

    @Test("a damaged note is damage, and no smaller cluster")
    func damage() async throws {
        #expect(await store.found(founded()) == nil)
        let key = Array("cluster/admission/".utf8) + identity.node.octets
        queue.commit([.note(key: key, value: [1, 2, 3])], lane: InlineLane()) { _ in }
        #expect(throws: StoreError.self) { try store.load() }
    }

    @Test("what the disk refuses is not said to be there")
    func refused() async {
        queue.fail(1, with: .full)
        #expect(await store.persist(incarnation: 5) == .full)
    }
}
