import ClusterInterface
import ClusterSharing
import MailValues
import TestSupport

/// The store and the clock of a node, which outlast its restarts.
final class SharingFixture: Lane {
    let store = MemoryQueue()
    let clock = ManualClock()

    func run(_ job: @escaping @Sendable () -> Void) { job() }

    func start(_ number: UInt8 = 1) -> SharedCluster {
        let id = NodeID(octets: repeatElement(number, count: NodeID.sizeOctets))!
        return SharedCluster(alone: .init(id: id, name: "n\(number)"), store: store, lane: self) {
            self.clock.now
        }
    }
}

extension SharedCluster {
    func connect(to other: SharedCluster, isAlive: Bool = true, isOlder: Bool = false, age: Duration = .zero)
    {
        let (own, peer) = (ownMember, other.ownMember)
        var roster = Roster(id: own.id, name: own.name)
        roster.others = [MemberIdentity(id: peer.id, name: peer.name, isAlive: isAlive)]
        roster.older = isOlder ? [peer.id] : []
        roster.send = { octets, _ in
            other.receive(octets, from: own.id, age: age)
            return true
        }
        update(roster)
    }
}
