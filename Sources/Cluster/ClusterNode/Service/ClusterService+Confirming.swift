import ClusterInterface
import ClusterSharing
import MailValues
import Membership
import ReplicatedFacts

/// Which members have an order that this node has published.
extension ClusterService {
    /// The request is the incarnation and the counter of a fact. The answer says whether that fact has arrived.
    private static let hasFactCall = "node/has-fact"
    private static let hasFactTimeout = Duration.seconds(1)
    /// How long a command waits for the members to confirm an order. A busy member that has just joined needs over 2 s.
    private static let confirmationTimeout: Duration = .seconds(4)
    /// The interval doubles. Most members confirm at once, and a command sends its orders one after the other.
    private static let confirmationIntervalFirst: Duration = .milliseconds(5)
    private static let confirmationIntervalLongest: Duration = .milliseconds(50)

    /// Waits for confirmations of an order. Members that have left are in neither set.
    func tell(_ order: Order) async -> (told: Set<NodeID>, waiting: Set<NodeID>) {
        guard let member else { return ([], []) }
        var others = member.book.members.subtracting([member.me])
        var absent: Set<NodeID> = []
        for node in others {
            let state = await member.driver.state(of: node)
            if state == .left { others.remove(node) } else if state?.isPresent != true { absent.insert(node) }
        }
        var missing = others.subtracting(absent)
        let end = ContinuousClock.now + Self.confirmationTimeout
        var interval = Self.confirmationIntervalFirst
        while !missing.isEmpty, ContinuousClock.now < end {
            member.driver.ask(missing)
            try? await Task.sleep(for: interval)
            interval = min(interval * 2, Self.confirmationIntervalLongest)
            missing = await member.driver.lacking(OrderFact.self, about: order.subject, among: missing)
            missing.subtract(await confirmers(of: order, among: missing))
        }
        let waiting = missing.union(absent)
        return (others.subtracting(waiting), waiting)
    }

    /// Asks the members on a detour with a call, because gossip confirms only over a direct link.
    private func confirmers(of order: Order, among nodes: Set<NodeID>) async -> [NodeID] {
        let asked = sharing.voters.filter { nodes.contains($0.id) && $0.isOnDetour }
        guard !asked.isEmpty, let version = await member?.driver.version(OrderFact.self, about: order.subject)
        else { return [] }
        let all: MemberAnswers<Bool> = await sharing.answers(
            of: asked, to: Self.hasFactCall, Array("[\(version.incarnation),\(version.counter)]".utf8),
            timeout: Self.hasFactTimeout)
        return asked.filter { one in all.answers.contains { $0 == (one.name, true) } }.map(\.id)
    }

    func answerConfirmationCalls() {
        sharing.allowWitnesses(toCall: Self.hasFactCall)
        sharing.answerCaller(Self.hasFactCall, to: [UInt64].self) { [weak self] numbers, caller -> Bool in
            guard numbers.count == 2, let mark = await self?.member?.driver.mark(of: caller.id) else {
                return false
            }
            return mark >= Version(incarnation: numbers[0], counter: numbers[1])
        }
    }
}
