import MailValues
import Membership
import Testing

@testable import GossipTransport

@Suite("the ways around a broken link")
struct DetoursTests {
    private static func node(_ number: UInt8) -> NodeID {
        NodeID(octets: [UInt8](repeating: number, count: 32))!
    }
    private static let (here, there, middle) = (node(1), node(2), node(3))

    private static func machine(start: UInt32) -> Detours {
        Detours(start: start, timing: LinkTiming(), ageLongest: .seconds(30))
    }

    /// Two ends whose clocks differ by an hour.
    private struct Ends {
        var sender = machine(start: 1)
        var receiver = machine(start: 2)
        var now = Uptime(milliseconds: 5_000_000)
        var nowThere: Uptime { now - .seconds(3600) }

        init() throws { try open() }

        mutating func open() throws {
            _ = sender.seek([there], through: [middle], now: now)
            #expect(take(try answer()) == [.tell(.detour(there, through: middle))])
        }

        mutating func answer() throws -> DetourMessage {
            let probe = try #require(sender.tick(now: now).last?.message)
            return try #require(deliver(probe)?.first?.message)
        }

        mutating func take(_ answer: DetourMessage) -> [Detours.Action]? {
            sender.receive(answer, from: there, through: middle, now: now)
        }

        mutating func frame(_ octet: UInt8 = 7, waited: Duration = .zero) -> DetourMessage? {
            sender.wrap([octet], FrameHeader(start: 1, at: now - waited), for: there, now: now)?.message
        }

        mutating func deliver(_ message: DetourMessage?) -> [Detours.Action]? {
            receiver.receive(message!, from: here, through: middle, now: nowThere)
        }

        mutating func age(of message: DetourMessage?) -> Duration? {
            if case .tell(.frame(let frame)) = deliver(message)?.first { frame.age } else { nil }
        }
    }

    @Test("a frame arrives once, under the name of its sender")
    func once() throws {
        var ends = try Ends()
        let (first, second) = (ends.frame(), ends.frame())
        let frame = LinkFrame(peer: Self.here, channel: .bulk, octets: [7], age: .zero)
        #expect(ends.deliver(first) == [.tell(.frame(frame))])
        #expect(ends.deliver(second) == [.tell(.frame(frame))])
        #expect(ends.deliver(first) == nil)
        #expect(ends.deliver(second) == nil)
    }

    @Test("the age covers the wait at the sender and in the middle, also for the first frame")
    func age() throws {
        var ends = try Ends()
        let (first, second) = (ends.frame(waited: .seconds(2)), ends.frame())
        ends.now = ends.now + .seconds(10)
        #expect(ends.age(of: first) == .seconds(12))
        ends.now = ends.now + .seconds(21)
        #expect(ends.deliver(second) == nil)
    }

    @Test("a slow answer does not make later frames look old")
    func slowAnswer() throws {
        var ends = try Ends()
        ends.now = ends.now + .seconds(1)
        let answer = try ends.answer()
        ends.now = ends.now + .seconds(2)
        _ = ends.take(answer)
        let frame = ends.frame()
        #expect(ends.age(of: frame) == .milliseconds(1))
    }

    @Test("a restart of either end lets no frame in again, and new frames arrive", arguments: [true, false])
    func restart(ofSender: Bool) throws {
        var ends = try Ends()
        let old = ends.frame()
        #expect(ends.deliver(old) != nil)
        ends.now = ends.now + .seconds(1)
        if ofSender {
            ends.sender = Self.machine(start: 3)
            try ends.open()
        } else {
            ends.receiver = Self.machine(start: 3)
            _ = ends.take(try ends.answer())
        }
        #expect(ends.deliver(old) == nil)
        let new = ends.frame()
        #expect(ends.age(of: new) == .zero)
    }

    @Test("a detour ends without new answers, also if the middle repeats an old one")
    func silence() throws {
        var ends = try Ends()
        ends.now = ends.now + .seconds(1)
        let answer = try ends.answer()
        ends.now = ends.now + .seconds(3)
        _ = ends.take(answer)
        #expect(ends.frame() != nil)
        ends.now = ends.now + .seconds(1)
        #expect(ends.frame() == nil)
        #expect(ends.sender.tick(now: ends.now).first == .tell(.detour(Self.there, through: nil)))
        #expect(ends.take(answer) == [])
    }

    @Test("a detour ends at once when its middle is lost, or when nobody needs it", arguments: [true, false])
    func withdrawn(isNeeded: Bool) throws {
        var ends = try Ends()
        let actions = ends.sender.seek(
            isNeeded ? [Self.there] : [], through: isNeeded ? [] : [Self.middle], now: ends.now)
        #expect(actions == [.tell(.detour(Self.there, through: nil))])
        #expect(ends.frame() == nil)
        #expect((ends.sender.nextTick != nil) == isNeeded)
    }

    @Test("replies take the way on which a frame has come, and do not keep it open")
    func returnWay() throws {
        var ends = try Ends()
        func reply() -> DetourMessage? {
            let now = ends.nowThere
            return ends.receiver.wrap([8], FrameHeader(start: 2, at: now), for: Self.here, now: now)?.message
        }
        #expect(reply() == nil)
        let request = ends.frame()
        _ = ends.deliver(request)
        _ = ends.sender.seek([], through: [Self.middle], now: ends.now)
        let frame = LinkFrame(peer: Self.there, channel: .bulk, octets: [8], age: .zero)
        let answer = try #require(reply())
        #expect(ends.take(answer) == [.tell(.frame(frame))])
        #expect(ends.frame() == nil)
        ends.now = ends.now + .seconds(4)
        #expect(reply() == nil)
    }

    @Test("the search tries all middles, a few at a time")
    func search() {
        var (detours, tried) = (Self.machine(start: 1), Set<NodeID>())
        let middles = Set((3...8).map(Self.node))
        _ = detours.seek([Self.there], through: middles, now: .start)
        for second in 0..<middles.count / Detours.probesAtOnce {
            let actions = detours.tick(now: .start + .seconds(second))
            #expect(actions.count == Detours.probesAtOnce)
            for case .send(_, _, let middle) in actions { tried.insert(middle) }
        }
        #expect(tried == middles)
    }

    @Test("a frame on the detour overtakes only the earlier frames of the same start")
    func overtaking() throws {
        var ends = try Ends()
        let frame = ends.frame()
        _ = ends.deliver(frame)
        let earlier = ends.now - .milliseconds(1)
        let headers = [(1, earlier), (1, ends.now), (9, earlier)].map { FrameHeader(start: $0, at: $1) }
        let now = ends.nowThere
        #expect(
            headers.map { ends.receiver.admitDirect($0, from: Self.here, now: now) } == [false, true, true])
    }

    @Test("after the link has returned, a frame on the detour counts only for a moment", arguments: [0, 1])
    func handBack(excess: Int) throws {
        var ends = try Ends()
        let frame = ends.frame()
        ends.now = ends.now + Detours.handBackTime + .milliseconds(excess)
        let (header, now) = (FrameHeader(start: 1, at: ends.now), ends.nowThere)
        _ = ends.receiver.admitDirect(header, from: Self.here, now: now)
        #expect((ends.deliver(frame) != nil) == (excess == 0))
    }

    @Test("only the receiver can open a sealed message, and only as one from its sender")
    func seals() throws {
        let (sender, receiver, other) = try (
            LinkKeyPair.generate(), LinkKeyPair.generate(), LinkKeyPair.generate()
        )
        var (seals, message) = (DetourSeals(), DetourMessage(.frame, from: FrameHeader(start: 1, stamp: 2)))
        message.octets = Array("a secret text".utf8)
        let sealed = try #require({ seals.seal(message, for: receiver.key, by: sender) }())
        #expect(!sealed.contains(message.octets))
        seals = DetourSeals()
        #expect(seals.open(sealed, from: sender.key, by: receiver) == message)
        #expect(seals.open(sealed, from: sender.key, by: other) == nil)
        #expect(seals.open(sealed, from: other.key, by: receiver) == nil)
        #expect(seals.open(sealed, from: receiver.key, by: sender) == nil)
    }
}

extension Detours.Action {
    fileprivate var message: DetourMessage? {
        if case .send(let message, _, _) = self { message } else { nil }
    }
}

@Suite("frames on a detour", .timeLimit(.minutes(1)))
struct DetourLinkTests {
    private let (one, other, middle): (TestNode, TestNode, TestNode)

    /// The two ends know each other at a port where nothing listens.
    init() async throws {
        (one, other, middle) = try (TestNode(1), TestNode(2), TestNode(3))
        await middle.meet(one, other)
        for (end, far) in [(one, other), (other, one)] {
            for node in [far, middle] { await end.transport.admit(node.pair.key, for: node.id) }
            var address = far.address
            (address.controlPort, address.bulkPort) = (1, 1)
            end.transport.setPeers([far.id: address, middle.id: middle.address])
        }
    }

    private func shutDown(_ nodes: TestNode...) { for node in nodes { node.transport.shutdown() } }

    private func openDetour() async {
        one.transport.setDetours(to: [other.id], through: [middle.id])
        await one.events.wait(for: .detour(other.id, through: middle.id))
    }

    @Test("frames pass the middle unseen and in order, and take the direct link when it returns")
    func passing() async {
        await openDetour()
        let frames = (0..<50).map { [UInt8](repeating: $0, count: 1 + Int($0) * 10_000) }
        for frame in frames { #expect(one.transport.send(frame, to: other.id, on: .bulk)) }
        await other.events.waitForFrames(frames.count)
        #expect(other.events.frames.map(\.octets) == frames)
        #expect(other.events.frames.allSatisfy { $0.peer == one.id })
        #expect(middle.events.frames.isEmpty)

        await one.meet(other, middle)
        await one.events.wait(for: .up(other.id, .bulk))
        one.transport.setDetours(to: [], through: [middle.id])
        await one.events.wait(for: .detour(other.id, through: nil))
        middle.transport.shutdown()
        #expect(one.transport.send([1], to: other.id, on: .bulk))
        await other.events.waitForFrames(frames.count + 1)
        shutDown(one, other)
    }

    @Test("a member that was evicted cannot use a middle that still accepts it")
    func evicted() async {
        await openDetour()
        other.transport.evict(one.id)
        await until { other.transport.statistics.bulk.dropped.withdrawn > 0 }
        #expect(one.transport.send([1], to: other.id, on: .bulk))
        await one.events.wait(for: .detour(other.id, through: nil))
        #expect(other.events.frames.isEmpty)
        shutDown(one, other, middle)
    }

    @Test("a frame that the seal makes too long is dropped, and ends no link")
    func tooLong() async {
        await openDetour()
        let longest = [UInt8](repeating: 0, count: ChannelLimits.bulk.frameOctets)
        for frame in [longest, [1]] { #expect(one.transport.send(frame, to: other.id, on: .bulk)) }
        await other.events.waitForFrames(1)
        #expect(one.transport.statistics.bulk.dropped.tooLong == 1)
        #expect(one.events.count(of: .down(middle.id, .bulk)) == 0)
        shutDown(one, other, middle)
    }
}
