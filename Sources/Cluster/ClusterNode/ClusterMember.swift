package import GossipTransport
package import MailValues
package import Membership

/// A member that the operator admitted, as the driver needs it.
package struct ClusterMember: Sendable, Hashable {
    package var node: NodeID
    /// Nil if the member has not announced one. It can still connect to this node.
    package var address: PeerAddress?
    /// Its newest key and, during a rotation, the previous one.
    package var linkKeys: Set<LinkKey>
    /// The last incarnation that the store knows of it; 0: none.
    package var incarnation: UInt64 = 0
}

/// Why the driver ended.
package enum ClusterEnd: Sendable, Equatable {
    case stopped
    /// Another process with this node's key was first.
    case cloned
    /// The node was evicted, and must not deliver.
    case evicted
    /// The incarnation could not be stored, so the node must not use it.
    case notStored(String)
}

/// Frames that were not acted on, by reason, beside those that the transport drops.
package struct ClusterRefusals: Sendable, Equatable {
    package var malformed: UInt64 = 0
    package var otherVersion: UInt64 = 0
    package var otherCluster: UInt64 = 0
    /// The frame's sender is not the owner of the link.
    package var otherName: UInt64 = 0
    package var stranger: UInt64 = 0
    /// Facts with a bad signature or beyond a limit.
    package var facts: UInt64 = 0
    /// Frames beyond a member's limit in `FrameQueue`.
    package var overflow: UInt64 = 0
    /// Orders without a valid signature.
    package var orders: UInt64 = 0
    /// Invalid admissions.
    package var admissions: UInt64 = 0
    /// Refused join requests.
    package var tokens: UInt64 = 0

    package init() {}
    package mutating func count(_ refusal: FrameRefusal) {
        switch refusal {
        case .otherCluster: otherCluster += 1
        case .otherName, .ourselves: otherName += 1
        case .stranger: stranger += 1
        }
    }
}

/// The cluster metrics of a node.
package struct ClusterFigures: Sendable, Equatable {
    /// Admitted members by state, this node among them.
    package var members: [MemberState: Int] = [:]
    /// Orders in force.
    package var orderCount = 0
    package var mayDeliver = true
    package var isCloneSeen = false
    /// Counted since the membership began in this process.
    package var refusals = ClusterRefusals()
    package var links = TransportStatistics()

    package init() {}
}
