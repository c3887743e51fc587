import ClusterInterface
import ClusterSharing
import MailValues
import Membership
import Synchronization

extension MemberIdentity {
    static func simulated(_ count: Int) -> [MemberIdentity] {
        (1...UInt64(count)).compactMap { number in
            NodeID(octets: [UInt8](words: Array(repeating: number, count: NodeID.sizeOctets / 8)))
                .map { MemberIdentity(id: $0, name: "n\(number)", isAlive: true) }
        }
    }
}

/// Carries the calls of simulated members. Its faults are set before each step, so threads cannot change the outcome.
final class CallNetwork: Sendable {
    typealias Push = (to: NodeID, frame: CallFrame)

    let now = Mutex(Timestamp(seconds: 1_800_000_000))
    let members = Mutex<[NodeID: SharedCluster]>([:])
    /// For a sender and a receiver, the frames that pass before all others are lost. Without an entry, all pass.
    let framesLeft = Mutex<[[NodeID]: Int]>([:])
    /// The last write of copies that did not arrive.
    let lostWrite = Mutex<[UInt8]?>(nil)
    /// Writes to the table wait here, so that they can arrive late and in any order.
    let pushes = AsyncStream.makeStream(of: Push.self)

    func roster(
        of own: MemberIdentity, among all: [MemberIdentity], isCut: (NodeID, NodeID) -> Bool
    ) -> SharedCluster.Roster {
        var roster = SharedCluster.Roster(id: own.id, name: own.name)
        roster.others = all.filter { $0 != own }.map {
            MemberIdentity(id: $0.id, name: $0.name, isAlive: !isCut(own.id, $0.id))
        }
        roster.send = { self.send($0, from: own.id, to: $1) }
        return roster
    }

    func send(_ octets: [UInt8], from: NodeID, to: NodeID) -> Bool {
        guard let frame = CallFrame(octets: octets) else { return false }
        if frame.name.hasSuffix("/push") {
            pushes.continuation.yield((to, frame))
        } else if framesLeft.withLock({
            $0[[from, to]]? -= 1
            return $0[[from, to]] ?? 0
        }) >= 0 {
            members.withLock { $0[to] }?.receive(octets, from: from, age: .zero)
            return true
        }
        if frame.name == CallLimits.urgentName { lostWrite.withLock { $0 = frame.body } }
        // The call fails at once, because its timeout would take real time.
        let (caller, callee) = frame.kind == .request ? (from, to) : (to, from)
        let failure = CallFrame(.failure, number: frame.number, body: Array("no answer".utf8))
        members.withLock { $0[caller] }?.receive(failure.octets, from: callee, age: .zero)
        return true
    }
}
