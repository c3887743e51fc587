package import MailValues
package import Membership

/// Where and by which key a member is reached.
package struct PeerAddress: Hashable, Sendable {
    /// Not a host name: libzmq would resolve it on the thread that serves all links.
    package var address: IPAddress
    package var controlPort: UInt16
    package var bulkPort: UInt16
    /// The key that the member's listener must have.
    package var key: LinkKey

    package init(address: IPAddress, controlPort: UInt16, bulkPort: UInt16, key: LinkKey) {
        self.address = address
        self.controlPort = controlPort
        self.bulkPort = bulkPort
        self.key = key
    }

    func port(_ channel: Channel) -> UInt16 {
        switch channel {
        case .control: controlPort
        case .bulk: bulkPort
        }
    }
}

/// One frame from an admitted member.
package struct LinkFrame: Sendable, Equatable {
    /// Who sent it, by the key of the connection that it came by: not by what it claims.
    package let peer: NodeID
    package let channel: Channel
    package let octets: [UInt8]
    /// How much longer it was under way than the quickest of its kind.
    package let age: Duration
}

/// A request from an unknown node at the join port.
package struct JoinRequest: Sendable, Equatable {
    package let key: LinkKey
    package let octets: [UInt8]
    /// Where to send the reply.
    package let visitor: JoinPortClient
}

package struct JoinPortClient: Sendable, Hashable {
    let route: [UInt8]
    /// The join port that it connected to: routes mean nothing at another one.
    let joinPort: UInt64
}

extension Channel {
    /// Whether links connect only when there are frames to send.
    var isOnDemand: Bool {
        switch self {
        case .control: false
        case .bulk: true
        }
    }
}

/// What the transport reports, on its own thread.
package enum LinkEvent: Sendable, Equatable {
    /// Frames to this member can leave. After a freeze it can come twice in a row.
    case up(NodeID, Channel)
    case down(NodeID, Channel)
    /// The link was closed because it was idle. The next frame reconnects it.
    case rested(NodeID, Channel)
    /// Bulk frames can reach the member through that other one. With nil, that way has ended.
    case detour(NodeID, through: NodeID?)
    /// The member's host refuses the connection: the process is not running.
    case refused(NodeID)
    /// The member refuses this node's key.
    case turnedAway(NodeID)
    case frame(LinkFrame)
    case joinRequest(JoinRequest)
    /// The join port has expired.
    case joinPortClosed
    /// A port could not be bound again within `after`. The transport keeps trying.
    case deaf(endpoint: String, after: Duration)
}
