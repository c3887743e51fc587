import AdminProtocol
import Campaigns
import HandoverProtocol
import MailValues
import Membership
import ReplicatedFacts
import Testing

@testable import ClusterNode

/// This node is n1.
@Suite("The cluster service's decisions")
struct DecisionTests {
    private let n1 = NodeID(octets: [UInt8](repeating: 1, count: 32))!
    private let n2 = NodeID(octets: [UInt8](repeating: 2, count: 32))!
    private let n3 = NodeID(octets: [UInt8](repeating: 3, count: 32))!

    private func name(_ node: NodeID) -> String { "n\(node.octets[0])" }

    private func list(_ items: [String]) -> String {
        items.isEmpty ? "none" : items.sorted().joined(separator: ", ")
    }

    private func order(
        _ kind: OrderKind, _ node: NodeID, number: UInt64 = 20, isLifted: Bool = false, until: Int64? = nil
    ) -> Order {
        let revocation = Revocation(.origin(node), covered: [node: Version(incarnation: 1, counter: 7)])
        return Order(
            local: Order.Subject(kind, kind == .revocation ? revocation.subjectOctets : node.octets),
            number: number, isLifted: isLifted, by: "ada", reason: "test", payload: revocation.octets,
            expires: until.map { Timestamp(milliseconds: $0 * 1000) })!
    }

    @Test("an order drains, removes or revokes only the member and the membership that it names")
    func orders() throws {
        let stored = [
            order(.block, n2, until: 60), order(.drain, n1, until: 60), order(.leave, n1),
            order(.eviction, n2),
        ]
        let events: [String: OrderEffects.Event] = [
            "start with stored orders": .loaded(stored),
            "start with a stored revocation of n2": .loaded([order(.revocation, n2)]),
            "clock set back": .clockWentBack(stored),
            "drain n1 until 60": .received(order(.drain, n1, until: 60)),
            "undrain n1": .received(order(.drain, n1, isLifted: true)),
            "drain n2": .received(order(.drain, n2)),
            "leave n1": .received(order(.leave, n1)),
            "leave n1, from before its admission": .received(order(.leave, n1, number: 9)),
            "stay n1": .received(order(.leave, n1, isLifted: true)),
            "evict n2 until 60": .received(order(.eviction, n2, until: 60)),
            "add an operator": .received(order(.operatorKey, n1)),
            "block a host": .received(order(.block, n1)),
            "revoke n2 until 60": .received(order(.revocation, n2, until: 60)),
            "lift the revocation": .received(order(.revocation, n2, isLifted: true)),
            "a receiver is available": .receivers(areAvailable: true),
            "no receiver is available": .receivers(areAvailable: false),
            "tick": .tick,
        ]
        func line(_ action: OrderEffects.Action) -> String {
            switch action {
            case .evict(let node, _): "evict \(name(node))"
            case .drain(let isOn, _): isOn ? "drain" : "undrain"
            case .leave(let isOn, _): isOn ? "leave" : "stay"
            case .updateOperators: "update operators"
            case .applyToMail(let orders): "apply " + list(orders.map(\.subject.kind.word))
            case .setRevoked(let all):
                "ignore "
                    + list(
                        all.map { $1.counter == .max ? name($0) : "\(name($0)) up to report \($1.counter)" })
            }
        }
        try Script.run("Orders", OrderEffects(me: n1)) { machine, text, seconds in
            events[text].map {
                machine.handle($0, admission: 10, now: Timestamp(milliseconds: seconds * 1000)).map(line)
            }
        }
    }

    @Test("an order is refused if it has expired, lasts too long, or adds a key that a member would ignore")
    func orderChecks() {
        var checks = OrderChecks(others: [n2, n3], abilities: [n2: []])
        func accepts(_ order: Order) -> Bool {
            (try? checks.check(order, now: Timestamp(milliseconds: 0), name: name)) != nil
        }
        let longest = Order.lifetimeLongest.components.seconds
        let accepted = [0, 1, longest, longest + 1].map { accepts(order(.block, n1, until: $0)) }
        #expect(accepted == [false, true, true, false])
        #expect(checks.outdated(includingUnknown: false) == [n2])
        #expect(accepts(order(.operatorKey, n1, isLifted: true)))
        for node in [n2, n3] {
            #expect(!accepts(order(.operatorKey, n1)))
            checks.abilities[node] = .ours
        }
        #expect(accepts(order(.operatorKey, n1)))
    }

    @Test("the old link key is retired once, after every remaining member has the new one")
    func rotation() throws {
        let events: [String: KeyRotation.Event] = [
            "key 2 stored": .began(serial: 2), "n2 has key 1": .confirmed(serial: 1, by: n2),
            "n2 has key 2": .confirmed(serial: 2, by: n2), "n3 has key 2": .confirmed(serial: 2, by: n3),
            "n2 left": .memberLeft, "n3 evicted": .evicted(n3), "retired": .retired,
            "disk error": .retireFailed,
        ]
        let initial = (machine: KeyRotation(serial: 1, isInProgress: false), others: Set([n2, n3]))
        try Script.run("KeyRotation", initial) {
            "oldest valid key \($0.machine.oldestSerial)"
        } step: {
            world, text, _ in
            if text == "n2 left" { world.others.remove(n2) }
            if text == "n3 evicted" { world.others.remove(n3) }
            guard let event = events[text] else { return nil }
            return world.machine.handle(event, others: world.others).map {
                $0 == .announce ? "announce" : "retire the old key"
            }
        }
    }

    @Test("a clone is logged once, announced with its address, and forgotten after it stops")
    func clones() throws {
        let address = LinkContact(address: IPAddress("192.0.2.7")!, controlPort: 7946, bulkPort: 7947)
        let events: [String: CloneWatch.Event] = [
            "clone of n2": .seen(n2, at: nil), "clone of n2, with address": .seen(n2, at: address),
            "clone of this node": .ownCloneSeen, "n3 sees a clone of n2": .reported([n2: address], by: n3),
            "n3 evicted": .evicted(n3), "tick": .tick,
        ]
        func line(_ action: CloneWatch.Action) -> String {
            switch action {
            case .logClone(let node, _): "log clone of \(name(node))"
            case .logOwnClone(let isRunning): isRunning ? "log own clone" : "log own clone gone"
            case .announce: "announce"
            }
        }
        func state(_ watch: CloneWatch) -> String {
            list(
                watch.all(me: n1).map { node, addresses in
                    name(node) + addresses.map { " at \($0.address)" }.joined()
                })
        }
        try Script.run("Clones", CloneWatch(), state: state) { machine, text, seconds in
            events[text].map { machine.handle($0, now: .start + .seconds(seconds)).map(line) }
        }
    }

    @Test("a departure is stored at once, and further changes once a second")
    func history() throws {
        var events: [String: MemberHistory.Event] = ["tick": .tick]
        for number in UInt64(1)...4 {
            events["n2 alive in start \(number)"] = .changed(
                Claim(node: n2, incarnation: number, state: .alive))
            events["n2 left in start \(number)"] = .changed(
                Claim(node: n2, incarnation: number, state: .left))
        }
        func line(_ action: MemberHistory.Action) -> String {
            switch action {
            case .storeDeparture(let claim): "store departure \(claim.incarnation) of \(name(claim.node))"
            case .storeIncarnation(let number, let node): "store start \(number) of \(name(node))"
            }
        }
        let initial = MemberHistory(seen: [:], departed: [:])
        try Script.run("History", initial) {
            "absent: " + list($0.absent.map(name))
        } step: {
            machine, text, _ in
            events[text].map { machine.handle($0).map(line) }
        }
    }

    @Test("an unchanged load is rarely repeated, and only the lowest member republishes for others")
    func announcements() throws {
        var full = MemberLoad()
        full.isDiskFull = true
        let events: [String: Announcements.Event] = [
            "started": .started, "changed": .changed(MemberLoad()),
            "check": .checked(MemberLoad(), isLowest: false),
            "check, as the lowest member": .checked(MemberLoad(), isLowest: true),
            "check, with a full disk": .checked(full, isLowest: false),
        ]
        try Script.run("Announcements", Announcements()) { machine, text, seconds in
            guard let event = events[text] else { return nil }
            return machine.handle(event, now: .start + .seconds(seconds)).map {
                $0 == .republish ? "republish" : "publish load"
            }
        }
    }

    @Test("of a member's updates in one second, the first and the last are applied")
    func throttle() {
        var throttle = UpdateThrottle<Int>()
        let admitted =
            [1, 2, 3, nil].map { throttle.admits(from: n2, orKeeps: $0) } + [throttle.admits(from: n3)]
        #expect(admitted == [true, false, false, false, true])
        #expect(throttle.tick() == [3])
        #expect(throttle.admits(from: n2) == true)
        #expect(throttle.tick() == [])
    }

    @Test("only a running member that this node can reach receives a handover")
    func availability() {
        #expect(
            MemberState.allCases.filter { MemberAvailability($0, isReached: true) == .alive } == [
                .alive, .suspect,
            ])
        #expect(
            MemberState.allCases.filter { MemberAvailability($0, isReached: false) != .silent } == [.left])
        #expect(MemberAvailability(.draining, isReached: true) == .drained)
    }

    private func problems(_ states: MemberState..., load: MemberLoad? = nil) -> [String] {
        MemberHealth.problems(
            of: states.enumerated().map { MemberHealth(name: "n\($0 + 2)", state: $1, load: load) }
        ).map(\.what)
    }

    @Test("if more than half of the cluster is silent, status blames this node and not the members")
    func silence() {
        #expect(problems(.alive, .left) == [])
        #expect(problems(.dead) == ["n2 does not answer"])
        #expect(problems(.dead, .dead, .alive) == ["n2 does not answer", "n3 does not answer"])
        let cutOff =
            "gets no answer from 2 of the 2 other members (n2, n3): this node is probably cut off from them"
        #expect(problems(.dead, .dead, .left) == [cutOff])
        #expect(problems(.dead, .suspect) == ["n2 does not answer"])
        let neverLinked = MemberHealth(name: "n3", state: .suspect, wasEverLinked: false)
        #expect(
            MemberHealth.problems(of: [MemberHealth(name: "n2", state: .dead), neverLinked]).map(\.what) == [
                cutOff
            ])
        let start = MemberHealth.problems(of: [
            MemberHealth(name: "n2", state: .dead, wasEverLinked: false), neverLinked,
        ])
        #expect(start.map { $0.advice?.hasPrefix("start them; if they are running, check") } == [true])
    }

    @Test("a member that has never answered is reported once its link has been down for long")
    func neverHeard() {
        var member = MemberHealth(name: "n2", state: .joining)
        #expect(MemberHealth.problems(of: [member]).isEmpty)
        member.unlinkedSince = Timestamp(milliseconds: 0)
        #expect(MemberHealth.problems(of: [member]).map(\.what) == ["n2 does not answer"])
    }

    @Test("a lasting failure of the link to a running member is an alert")
    func brokenLinkAlert() {
        let member = MemberHealth(name: "n2", state: .alive, unlinkedSince: Timestamp(seconds: 1))
        #expect(MemberHealth.problems(of: [member]).map(\.alert?.subjects) == [["link to n2"]])
    }

    @Test("with a shared configuration, status compares only members that are ready")
    func comparedMembers() throws {
        let id = try #require(NodeID(octets: [UInt8](repeating: 2, count: 32)))
        var (ready, fetching) = (MemberLoad(), MemberLoad())
        (ready.isReady, fetching.isReady) = (true, false)
        #expect(ClusterService.comparable([id: fetching], with: ready, isShared: true).isEmpty)
        #expect(ClusterService.comparable([id: ready], with: fetching, isShared: true).isEmpty)
        #expect(ClusterService.comparable([id: ready], with: ready, isShared: true).count == 1)
        #expect(ClusterService.comparable([id: fetching], with: ready, isShared: false).count == 1)
    }

    @Test("a parked member is a problem in status, but causes no alert")
    func parkedMember() {
        let found = MemberHealth.problems(of: [MemberHealth(name: "n2", state: .parked)])
        #expect(found.map(\.what) == ["n2 does not answer: it was stopped, and is expected back soon"])
        #expect(found.allSatisfy { $0.alert == nil })
    }

    @Test("a member that defers all mail for its scanner or its store is a problem in status")
    func acceptsNoMail() {
        var load = MemberLoad()
        load.isFilterDown = true
        #expect(problems(.alive, load: load) == ["n2 accepts no mail: its virus scanner is not usable"])
        load.isSick = true
        #expect(problems(.alive, load: load) == ["n2 accepts no mail: its store cannot write"])
    }

    @Test("a member's full disk is a problem in status while that member runs")
    func fullDisk() {
        var load = MemberLoad()
        #expect(problems(.alive, load: load) == [])
        load.isDiskFull = true
        #expect(
            problems(.alive, .dead, .left, load: load) == [
                "n2 accepts no mail: its disk is full", "n3 does not answer",
            ])
    }
}
