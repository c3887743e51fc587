import AdminProtocol
import MailValues
import Testing

@testable import EtcdService

@Suite("There is only one etcd")
struct EtcdBookTests {
    private let now = Timestamp(seconds: 1_800_000_000)

    /// A node asks one member at a time, so that other nodes can act in the middle of its round.
    private struct Node {
        var card = EtcdCard.of(.client, generation: 0)
        var sent: EtcdCard?
        var answers: [String: EtcdCard?] = [:]
    }

    @Test("of three nodes that become coordinators at any moments, exactly one founds")
    func oneFounder() {
        for seed in 1...UInt64(2000) {
            var state = seed
            var nodes = [Node](repeating: Node(), count: 3)
            var founders = 0
            for _ in 0..<300 {
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                let (index, dice) = (Int(state >> 33) % 3, Int(state >> 50) % 4)
                if dice == 0 { nodes[index].card.role = .joining }
                let sent = nodes[index].sent ?? nodes[index].card
                nodes[index].sent = sent
                if let next = nodes.indices.first(where: {
                    $0 != index && nodes[index].answers["\($0)"] == nil
                }) {
                    nodes[index].answers["\(next)"] = nodes[next].card
                    continue
                }
                let founding = Founding(node: "\(index)", own: sent, answers: nodes[index].answers)
                if founding == .found {
                    (founders, nodes[index].card.generation, nodes[index].card.startsAt) = (
                        founders + 1, 1, 0
                    )
                }
                nodes[index].card.isFounding = founding == .announce
                nodes[index] = Node(card: nodes[index].card)
            }
            #expect(founders == 1, "seed \(seed)")
        }
    }

    @Test("nobody founds while a member is silent")
    func silentMember() {
        let own = EtcdCard.of(.joining, generation: 0, isFounding: true)
        #expect(Founding(node: "a", own: own, answers: ["b": nil]) == .wait)
        #expect(Founding(node: "a", own: own, answers: [:]) == .found)
    }

    @Test(
        "a newer generation replaces the old one, and its voters join again",
        arguments: [
            (CoordinatorRole.voter, CoordinatorRole.joining), (.joining, .joining), (.leaving, .client),
            (.client, .client),
        ])
    func replaces(before: CoordinatorRole, after: CoordinatorRole) {
        var book = EtcdBook(membership: "m", role: before, generation: 7, startsAt: 1)
        book.cards["c"] = .of(.voter, host: 3)
        book.take(.of(.voter, host: 2, generation: 8), from: "b")
        #expect((book.role, book.generation, book.startsAt) == (after, 8, nil))
        #expect(book.voters.map(\.address) == ["192.0.2.2"])
    }

    @Test("an older generation changes nothing, and a huge one leaves room for more")
    func bounds() {
        var book = EtcdBook(membership: "m", role: .voter, generation: 7)
        book.take(.of(.voter, generation: 6), from: "b")
        #expect((book.role, book.generation, book.voters) == (.voter, 7, []))
        book.take(.of(.voter, generation: .max), from: "b")
        #expect(book.generation == 7 + EtcdBook.leapLongest)
    }

    @Test("after the last coordinator is gone, the next one founds again; not while one is left")
    func foundsAgain() {
        let own = EtcdCard.of(.joining, isFounding: true)
        var founder = EtcdCard.of(.joining)
        founder.startsAt = 1
        let others = [.of(.client), .of(.voter), .of(.leaving), founder, .of(.client, generation: 8)]
        #expect(
            others.map { Founding(node: "a", own: own, answers: ["b": $0]) } == [
                .found, .wait, .wait, .wait, .wait,
            ])
    }

    @Test("a reset gets a higher generation, and waits")
    func resets() {
        var book = EtcdBook(membership: "m", role: .voter, generation: 2 << EtcdBook.saltBits - 1)
        book.found(after: .seconds(300), wallTime: now, salt: 5)
        #expect((book.role, book.generation) == (.joining, 2 << EtcdBook.saltBits + 5))
        #expect(book.startsAt == (now + .seconds(300)).milliseconds)
        book.take(.of(.voter, generation: book.generation), from: "b")
        #expect(book.startsAt == nil, "a restored founder must join the etcd that exists")
    }
}
