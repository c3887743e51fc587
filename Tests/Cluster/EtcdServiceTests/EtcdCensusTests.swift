import AdminProtocol
import MailValues
import Pacing
import Testing

@testable import EtcdService

extension EtcdCensus {
    /// The members a, b, c … of an automatic cluster, separated by commas. etcd last listed a, b and c.
    fileprivate init(_ text: String) {
        let seats = ["a": 0, "b": 1, "c": 2].mapValues { EtcdCard.of(.voter, host: $0).peerURL }
        let members = zip("abcde", text.split(separator: ",").enumerated()).map { name, member in
            let has = { (fact: String) in member.element.contains(fact) }
            let role = CoordinatorRole.allCases.first { has($0.rawValue) } ?? .client
            var card = EtcdCard.of(role, host: member.offset + (has("moved") ? 100 : 0))
            (card.seats, card.problem) = (
                role == .voter ? seats : nil, has("moved") || has("stuck") ? "no quorum" : nil
            )
            card.traits = EtcdCard.Traits(
                declines: has("declines"), insists: has("insists"),
                obstacle: has("unable") ? "no program" : nil,
                wish: has("added") ? true : has("removed") ? false : nil, zone: has("west") ? "west" : nil,
                isCutOff: has("cut"))
            if has("old") { card.traits = nil }
            return Member(
                node: "\(name)", name: "\(name)", isAlive: !has("down"), isLongDown: has("long"),
                isWitness: has("witness"), card: card)
        }
        self.init(members: members, generation: 7, policy: EtcdPolicy(isAutomatic: true, serial: 1))
    }
}

@Suite("The automatic choice of coordinators")
struct EtcdCensusTests {
    @Test(
        "three able members are chosen, and a voter goes only when its successor works",
        arguments: [
            ("client, client", "", ""),
            ("client, client, witness", "abc", ""),
            ("client, client, unable", "", ""),
            ("client, unable, client, client", "acd", ""),
            ("client, client, client, old", "", ""),
            ("client, client, client, declines", "", ""),
            ("client, voter, voter, voter", "bcd", ""),
            ("voter down, voter, voter, client", "abc", ""),
            ("voter long down, voter, voter", "abc", ""),
            ("voter long down, voter, voter, joining", "bcd", ""),
            ("voter long down, voter, voter, voter", "bcd", "a"),
            ("voter, voter, voter, west", "abd", ""),
            ("voter, voter, voter, voter added", "abd", "c"),
            ("removed, voter, voter, client", "bcd", ""),
        ])
    func choice(members: String, chosen: String, replaced: String) {
        let census = EtcdCensus(members)
        #expect(census.chosen.sorted().joined() == chosen && census.replaced.joined() == replaced)
    }

    @Test("a coordinator that returns does not displace its successor")
    func returning() {
        var census = EtcdCensus("voter, voter, voter, voter")
        for index in 1...3 { census.members[index].card?.seats = ["b": "", "c": "", "d": ""] }
        #expect(census.replaced == ["a"])
    }

    private static let never: Int? = nil

    /// After how many seconds the member a first acts.
    private static func delay(of action: EtcdSteward.Action, _ census: EtcdCensus) -> Int? {
        var steward = EtcdSteward()
        let role = census.members[0].card?.role ?? .client
        return (0...300).first {
            steward.action(of: "a", as: role, in: census, now: Timestamp(seconds: Int64($0))) == action
        }
    }

    @Test(
        "an etcd without a quorum is replaced, unless it can still work on members that seem down",
        arguments: [
            ("voter moved, voter moved, voter moved", 4),
            ("voter moved, voter moved, voter down", 4),
            ("voter stuck insists", 4),
            ("voter stuck, joining, joining", 4),
            ("voter stuck, voter stuck, voter stuck", 45),
            ("voter moved, voter, voter", never),
            ("voter stuck, voter down, voter down", never),
            ("voter stuck, voter down, voter down, client, client", never),
            ("voter moved, voter moved, voter moved old", never),
        ])
    func lostQuorum(members: String, seconds: Int?) {
        #expect(Self.delay(of: .refound, EtcdCensus(members)) == seconds)
    }

    @Test(
        "a cluster of fewer than three stops its etcd, unless the operator has asked for one",
        arguments: [
            ("voter", 10), ("voter, voter", 10), ("voter, voter insists", never),
            ("voter, voter added", never),
        ])
    func shrinking(members: String, seconds: Int?) {
        #expect(Self.delay(of: .become(.client), EtcdCensus(members)) == seconds)
    }

    @Test("etcd keeps its quorum if a voter goes back to 0.3.0")
    func downgrade() {
        #expect(Self.delay(of: .become(.client), EtcdCensus("voter, voter, voter old")) == nil)
        #expect(Self.delay(of: .become(.client), EtcdCensus("voter, voter, voter, old")) == 10)
    }

    @Test("a small cluster that depends on etcd replaces its last coordinator")
    func lastCoordinator() {
        #expect(Self.delay(of: .become(.joining), EtcdCensus("insists, insists")) == 0)
        #expect(Self.delay(of: .become(.joining), EtcdCensus("insists, voter insists")) == nil)
    }

    @Test("a cluster of an earlier release only follows its coordinators to new addresses")
    func released() {
        func delay(_ action: EtcdSteward.Action, _ members: String) -> Int? {
            var census = EtcdCensus(members)
            census.policy = nil
            return Self.delay(of: action, census)
        }
        #expect(delay(.become(.joining), "client, client, client") == nil)
        #expect(delay(.become(.client), "voter, voter") == nil)
        #expect(delay(.refound, "voter stuck, voter stuck, voter stuck") == nil)
        #expect(delay(.refound, "voter moved, voter moved, voter moved") == 4)
    }

    @Test(
        "limits come from etcd only while it answers each member that sends mail",
        arguments: [
            ("voter, voter, joining", EtcdServiceability.usable),
            ("voter, voter, voter witness down cut", .usable),
            ("voter, voter, voter, cut", .unusable),
            ("voter, voter", .unusable),
            ("voter, voter, voter down", .memberMissing),
        ])
    func serviceability(members: String, expected: EtcdServiceability) {
        #expect(EtcdCensus(members).serviceability == expected)
    }

    @Test("the operator's last choice spreads, and a member that missed it does not undo it")
    func policy() {
        var (book, card) = (EtcdBook(membership: "", role: .voter, generation: 7), EtcdCard.of(.voter))
        for (isAutomatic, serial) in [(true, UInt32(1)), (false, 2), (true, 1)] {
            card.policy = EtcdPolicy(isAutomatic: isAutomatic, serial: serial)
            book.take(card, from: "b")
        }
        #expect(book.policy?.isAutomatic == false && book.role == .client)
    }

    @Test("only the command overrides `coordinator: none`")
    func writtenNone() {
        var census = EtcdCensus("client, client, client")
        census.members[1].card?.traits?.needsCommand = true
        #expect(!census.isAutomatic)
        census.policy?.isCommanded = true
        #expect(census.chosen.count == 3)
    }
}
