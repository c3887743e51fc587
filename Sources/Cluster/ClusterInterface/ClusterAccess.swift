package import MailValues

/// The tables that the members share. The numbers are on the wire and on disk.
package enum SharedTable: UInt8, Sendable, CaseIterable {
    case greylist = 1
    case listHealth, listQueries, localLists, relayEvidence, virusDatabases, goodMail, digests
    case sourceListings, sourceUse
}

/// The tables that only the operator's orders change. The numbers are on the wire and on disk.
package enum OrderedTable: UInt8, Sendable, CaseIterable {
    case senderEntries = 1
    case ignoredSignatures, sourceAddresses
}

package struct MemberIdentity: Sendable, Hashable {
    package var id: NodeID
    package var name: String
    /// It runs, and this node can call it, directly or on a detour.
    package var isAlive: Bool
    /// This node cannot call it, but no member suspects it. Their link is broken, and no detour works.
    package var isUnlinked: Bool
    /// The calls to it pass through another member.
    package var isOnDetour = false
    /// It has stopped on purpose, and is still expected back.
    package var isParked = false
    /// A witness only votes and runs etcd. The operator's token decides this, for as long as it is a member.
    package var isWitness: Bool

    package init(id: NodeID, name: String, isAlive: Bool, isUnlinked: Bool = false, isWitness: Bool = false) {
        self.id = id
        self.name = name
        self.isAlive = isAlive
        self.isUnlinked = isUnlinked
        self.isWitness = isWitness
    }
}

/// What one member published under one key.
package struct SharedValue: Sendable, Equatable {
    package static let keyOctetsLongest = 64
    package static let octetsLongest = 900
    /// The limit in the tables about source addresses.
    package static let shortOctetsLongest = 190

    package var origin: NodeID
    package var key: [UInt8]
    package var octets: [UInt8]

    package init(origin: NodeID, key: [UInt8], octets: [UInt8]) {
        self.origin = origin
        self.key = key
        self.octets = octets
    }
}

/// An entry that the operator added and that has not expired.
package struct OrderedEntry: Sendable, Equatable {
    package static let textOctetsLongest = 600

    /// The entry in its table's own form. It is also its key.
    package var text: String
    package var reason: String
    package var by: String
    package var addedAt: Timestamp
    package var expires: Timestamp?

    package init(text: String, reason: String, by: String, addedAt: Timestamp, expires: Timestamp?) {
        self.text = text
        self.reason = reason
        self.by = by
        self.addedAt = addedAt
        self.expires = expires
    }
}

/// Why a call to a member has no answer.
package struct CallFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package var description: String
    /// The member may still be working on the request.
    package var isTimeout: Bool

    package init(_ description: String, isTimeout: Bool = false) {
        (self.description, self.isTimeout) = (description, isTimeout)
    }
}

/// How the filter and the watch over source addresses reach the other members.
///
/// A node outside a cluster behaves as a cluster of one.
///
/// All methods may be called from any thread. Those that are not `async` only touch memory. What another member
/// publishes or answers is untrusted input.
package protocol ClusterAccess: AnyObject, Sendable {
    typealias Handler =
        @Sendable (_ request: [UInt8], _ from: MemberIdentity) async throws(CallFailure) -> [UInt8]

    /// Its id changes when the node joins or leaves a cluster.
    var ownMember: MemberIdentity { get }
    /// This node, and the members with which it shares work and data. No witness is among those, and a witness sees only itself.
    var members: [MemberIdentity] { get }
    /// All members, witnesses too.
    var voters: [MemberIdentity] { get }
    /// The living member that does a task for all. Members that agree on who is alive choose the same one.
    func member(responsibleFor task: String) -> MemberIdentity

    /// Replaces this node's value. It can be read here at once and survives a restart. A full table drops the oldest.
    func publish(_ octets: [UInt8], key: [UInt8], in table: SharedTable, lifetime: Duration)
    /// At most one per member.
    func values(key: [UInt8], in table: SharedTable) -> [SharedValue]
    func values(in table: SharedTable) -> [SharedValue]

    func entries(in table: OrderedTable) -> [OrderedEntry]
    /// Changes when an entry is added, removed or expires.
    func revision(of table: OrderedTable) -> UInt64

    /// Sets the function that answers calls of this name.
    func answer(_ name: String, with handler: @escaping Handler)
    /// Calls from and to a witness fail, unless both sides have allowed a prefix of their name.
    func allowWitnesses(toCall prefix: String)
    /// Calls a member, or this node. The request and the answer each have at most `CallLimits.octetsLongest`.
    func call(
        _ name: String, on member: NodeID, _ request: [UInt8], timeout: Duration
    ) async throws(CallFailure) -> [UInt8]
}

extension ClusterAccess {
    package var otherMembers: [MemberIdentity] {
        let own = ownMember.id
        return members.filter { $0.id != own }
    }

    package var livingOthers: [NodeID] { otherMembers.filter(\.isAlive).map(\.id) }

    /// Calls the members at the same time, and returns when each has answered or failed.
    package func call(
        _ name: String, onEach members: some Sequence<NodeID>, _ request: [UInt8], timeout: Duration
    ) async -> [NodeID: Result<[UInt8], CallFailure>] {
        await withTaskGroup(of: (NodeID, Result<[UInt8], CallFailure>).self) { group in
            for member in members {
                group.addTask {
                    do throws(CallFailure) {
                        // With the `await` inside the tuple, Swift 6.3's optimiser sets `member` to zero.
                        let answer = try await self.call(name, on: member, request, timeout: timeout)
                        return (member, .success(answer))
                    } catch { return (member, .failure(error)) }
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}

package enum CallLimits {
    package static let octetsLongest = 512 * 1024
    /// Clients wait for this call, so other calls cannot use up its room.
    package static let urgentName = "copies/write"
    /// So many of them may be in flight to one member, beside the other calls.
    package static let urgentMost = 16
}
