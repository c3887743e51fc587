package import MailValues
import Membership

/// A frame for a former member, which is sent whenever that node tries to connect.
package struct Notice: Sendable, Equatable {
    /// Where the node listened last. Its key also identifies its connection attempts.
    package var address: PeerAddress
    package var node: NodeID
    package var octets: [UInt8]

    package init(_ octets: [UInt8], for node: NodeID, at address: PeerAddress) {
        self.octets = octets
        self.node = node
        self.address = address
    }
}

/// Decides to which former members the transport connects, and for how long.
///
/// A refused handshake cannot carry a reason. So the transport connects to the former member, which still accepts
/// our key, and sends the notice that way. It never reads a frame from a former member.
struct Notices {
    /// How long a link is kept after the former member's last connection attempt.
    static let linkLifetime: Duration = .seconds(10)

    private var notices: [LinkKey: Notice] = [:]
    private var links: [NodeID: (notice: Notice, until: Uptime)] = [:]

    mutating func replace(_ all: [Notice]) {
        notices = Dictionary(all.map { ($0.address.key, $0) }) { first, _ in first }
    }

    /// A handshake with this key was refused. Returns the node that is to get its notice now, if any.
    mutating func refused(_ key: LinkKey, members: [NodeID: PeerAddress], now: Uptime) -> NodeID? {
        guard let notice = notices[key], members[notice.node] == nil else { return nil }
        // If a member has taken over the address, its link must not be disturbed.
        let endpoint = OutgoingLinks.endpoint(notice.address, .control)
        guard !members.values.contains(where: { OutgoingLinks.endpoint($0, .control) == endpoint }) else {
            return nil
        }
        links[notice.node] = (notice, now + Self.linkLifetime)
        return notice.node
    }

    /// The former members to which a link is wanted.
    var peers: [NodeID: PeerAddress] { links.mapValues(\.notice.address) }

    /// Nil unless a link to this node is wanted.
    func octets(for node: NodeID) -> [UInt8]? { links[node]?.notice.octets }

    var nextTick: Uptime? { links.values.map(\.until).min() }

    /// Returns whether a link has expired.
    mutating func expire(now: Uptime) -> Bool {
        guard let nextTick, nextTick <= now else { return false }
        links = links.filter { $0.value.until > now }
        return true
    }

    mutating func closeLinks() { links = [:] }
}
