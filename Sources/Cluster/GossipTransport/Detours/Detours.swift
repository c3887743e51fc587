import MailValues
import Membership

/// Finds ways around broken links, and checks what arrives on such ways (decision 57).
///
/// The member in the middle is not trusted: it can drop, delay and repeat messages. So each frame states its time on the
/// receiver's clock, which the answers to probes show.
struct Detours {
    enum Action: Equatable {
        case send(DetourMessage, to: NodeID, through: NodeID)
        case tell(LinkEvent)
    }

    private typealias Way = (middle: NodeID, until: Uptime)

    /// A member that needs a detour.
    private struct Goal {
        var nextProbe: Uptime
        /// Where the search continues in the list of middles.
        var turn: Int
        var way: Way?
    }

    /// What this node knows of the clock of another member.
    private struct Clock {
        let start: UInt32
        /// That clock is at least this many milliseconds ahead.
        var offset: Int64
        var lastNumber: UInt64 = 0
    }

    /// How many middles are tried at once.
    static let probesAtOnce = 2
    /// Each reading lowers the offset by this many milliseconds, so that it follows a slower clock.
    private static let drift: Int64 = 1
    /// When a link returns, the frames that are still on the detour have this long to arrive.
    static let handBackTime = Duration.seconds(1)
    /// A frame's number is the receiver's clock, with room for 65,536 frames in each millisecond.
    private static let numberShift: UInt64 = 16

    private let start: UInt32
    private let timing: LinkTiming
    private let ageLongest: Duration
    private var middles: [NodeID] = []
    private var goals: [NodeID: Goal] = [:]
    /// The ways on which frames have just come. A reply on the direct link would be lost.
    private var returnWays: [NodeID: Way] = [:]
    private var clocks: [NodeID: Clock] = [:]
    /// The last frame that has come from each member on a detour.
    private var received: [NodeID: (number: UInt64, sender: FrameHeader)] = [:]
    /// When the last bulk frame has come from each member on the direct link.
    private var lastDirect: [NodeID: Uptime] = [:]

    init(start: UInt32, timing: LinkTiming, ageLongest: Duration) {
        (self.start, self.timing, self.ageLongest) = (start, timing, ageLongest)
    }

    /// A detour ends this long after the last probe that was answered, and a return way this long after the last frame.
    private var lifetime: Duration { timing.heartbeat + timing.heartbeatTimeout }

    // MARK: Finding ways

    mutating func seek(_ nodes: Set<NodeID>, through others: Set<NodeID>, now: Uptime) -> [Action] {
        let hasNewMiddle = !others.isSubset(of: middles)
        middles = others.sorted()
        returnWays = returnWays.filter { others.contains($0.value.middle) }
        var actions: [Action] = []
        for (node, goal) in goals.sorted(by: { $0.key < $1.key }) {
            if let way = goal.way, !nodes.contains(node) || !others.contains(way.middle) {
                actions += close(node, now: now)
            }
            if hasNewMiddle { goals[node]?.nextProbe = now }
            if !nodes.contains(node) { goals[node] = nil }
        }
        for node in nodes where goals[node] == nil {
            // The detours to different members begin at different middles.
            goals[node] = Goal(nextProbe: now, turn: Int(node.octets[0]))
        }
        return actions
    }

    var nextTick: Uptime? { goals.values.map { min($0.nextProbe, $0.way?.until ?? $0.nextProbe) }.min() }

    mutating func tick(now: Uptime) -> [Action] {
        guard let nextTick, nextTick <= now else { return [] }
        var actions: [Action] = []
        for node in goals.keys.sorted() {
            if let way = goals[node]?.way, way.until <= now { actions += close(node, now: now) }
            guard var goal = goals[node], goal.nextProbe <= now else { continue }
            let tried =
                goal.way.map { [$0.middle] }
                ?? (0..<min(Self.probesAtOnce, middles.count)).map {
                    middles[(goal.turn + $0) % middles.count]
                }
            actions += tried.map { .send(DetourMessage(.probe, from: header(now)), to: node, through: $0) }
            (goal.turn, goal.nextProbe) = (goal.turn + tried.count, now + timing.heartbeat)
            goals[node] = goal
        }
        return actions
    }

    private mutating func close(_ node: NodeID, now: Uptime) -> [Action] {
        goals[node]?.way = nil
        goals[node]?.nextProbe = now
        return [.tell(.detour(node, through: nil))]
    }

    private mutating func take(
        answer: DetourMessage, of node: NodeID, through middle: NodeID, now: Uptime
    ) -> [Action] {
        let until = answer.receiver.time + lifetime
        guard let goal = goals[node], answer.receiver.start == start, answer.receiver.time <= now,
            until > now,
            middles.contains(middle), goal.way.map({ $0.middle == middle && $0.until < until }) ?? true
        else { return [] }
        learnClock(of: node, from: answer.sender, now: now)
        goals[node]?.way = (middle, until)
        return goal.way == nil ? [.tell(.detour(node, through: middle))] : []
    }

    /// Call it before the way is renewed. Only the clock of a way that still works is known to be current.
    private mutating func learnClock(of node: NodeID, from header: FrameHeader, now: Uptime) {
        var clock = Clock(start: header.start, offset: header.time.milliseconds - now.milliseconds)
        if let old = clocks[node], old.start == clock.start {
            clock.lastNumber = old.lastNumber
            if way(to: node, now: now) != nil { clock.offset = max(clock.offset, old.offset - Self.drift) }
        }
        clocks[node] = clock
    }

    // MARK: Frames

    private func way(to node: NodeID, now: Uptime) -> Way? {
        (goals[node]?.way ?? returnWays[node]).flatMap { $0.until > now ? $0 : nil }
    }

    func isOpen(to node: NodeID) -> Bool { goals[node]?.way != nil }

    /// Nil if no detour to the member works.
    mutating func wrap(_ octets: [UInt8], _ sender: FrameHeader, for node: NodeID, now: Uptime) -> Action? {
        guard let way = way(to: node, now: now), var clock = clocks[node] else { return nil }
        func stampThere(_ time: Uptime) -> UInt64 { UInt64(clamping: time.milliseconds + clock.offset) }
        var message = DetourMessage(isOpen(to: node) ? .frame : .returnFrame, from: sender)
        message.receiver = FrameHeader(start: clock.start, stamp: stampThere(sender.time))
        message.number = max(clock.lastNumber + 1, stampThere(now) << Self.numberShift)
        message.octets = octets
        clock.lastNumber = message.number
        clocks[node] = clock
        return .send(message, to: node, through: way.middle)
    }

    /// Returns nil for a frame that is repeated, too old, overtaken, or meant for an earlier start of this node.
    mutating func receive(
        _ message: DetourMessage, from node: NodeID, through middle: NodeID, now: Uptime
    ) -> [Action]? {
        switch message.kind {
        case .probe:
            var answer = DetourMessage(.answer, from: header(now))
            answer.receiver = message.sender
            return [.send(answer, to: node, through: middle)]
        case .answer: return take(answer: message, of: node, through: middle, now: now)
        case .frame, .returnFrame:
            let age = max(.zero, now - message.receiver.time)
            guard message.receiver.start == start, age <= ageLongest,
                message.number > received[node]?.number ?? 0,
                lastDirect[node].map({ $0 - message.receiver.time <= Self.handBackTime }) ?? true
            else { return nil }
            received[node] = (message.number, message.sender)
            if message.kind == .frame, !isOpen(to: node) {
                learnClock(of: node, from: message.sender, now: now)
                returnWays[node] = (middle, now + lifetime)
            }
            return [.tell(.frame(LinkFrame(peer: node, channel: .bulk, octets: message.octets, age: age)))]
        }
    }

    /// Notes a bulk frame on the direct link. Returns false if a later one has come on a detour.
    ///
    /// † A link that returns brings what was queued for it. Such a request could undo a later one.
    mutating func admitDirect(_ header: FrameHeader, from node: NodeID, now: Uptime) -> Bool {
        if let last = received[node]?.sender, last.start == header.start, last.stamp > header.stamp {
            return false
        }
        lastDirect[node] = now
        return true
    }

    private func header(_ now: Uptime) -> FrameHeader { FrameHeader(start: start, at: now) }
}
