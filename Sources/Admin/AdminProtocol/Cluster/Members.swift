/// `GET /v1/cluster/members`
package struct MemberList: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    /// nil: this node is in no cluster, and alone in the list.
    package var cluster: String?
    /// The admitted set that this node has, by its number.
    package var set: UInt64
    package var members: [MemberRow]

    package init(cluster: String?, set: UInt64, members: [MemberRow]) {
        self.cluster = cluster
        self.set = set
        self.members = members
    }
}

/// One member, as the node that was asked sees it.
package struct MemberRow: Codable, Hashable, Sendable {
    package enum State: String, Codable, Sendable, CaseIterable {
        case joining, alive, suspect, parked, draining, leaving, dead, left
        /// Its store is sick, by its own account.
        case sick
        /// It speaks under a wrong key, or was evicted.
        case quarantined
    }

    package var node: String
    package var name: String
    package var isSelf: Bool
    package var state: State
    /// `10.0.0.11:7946`; nil: it has not said.
    package var address: String?
    /// What it says of itself; nil: nothing was heard of it for two minutes.
    package var load: Load?
    /// How often it has started.
    package var incarnation: UInt64
    /// Since when the node that was asked has had no connection to it; nil: it has one, or does not know.
    package var silentSince: Moment?
    /// The name of the member through which the node that was asked reaches it. Absent without a detour.
    package var detourThrough: String?
    /// True if it only votes and takes no mail; otherwise absent.
    package var isWitness: Bool?
    /// Its join port, in the form of `address`.
    package var joinAddress: String?

    package struct Load: Codable, Hashable, Sendable {
        package var version: String
        /// A digest of its configuration: equal or not is all that counts.
        package var configuration: String
        package var queuedMessages: Int
        package var queuedOctets: Int
        /// Absent if there are none.
        package var quarantinedMessages: Int?
        package var freeOctets: Int
        package var acceptedPerMinute: Int
        package var isReady: Bool
        /// True if it refuses new mail because its disk is full; otherwise absent.
        package var isDiskFull: Bool?
        /// The age of this report. Absent for the node that answers.
        package var ageSeconds: Int64?
        /// The admitted set that it has stored.
        package var set: UInt64

        package init(
            version: String, configuration: String, queuedMessages: Int, queuedOctets: Int, freeOctets: Int,
            acceptedPerMinute: Int, isReady: Bool, set: UInt64
        ) {
            self.version = version
            self.configuration = configuration
            self.queuedMessages = queuedMessages
            self.queuedOctets = queuedOctets
            self.freeOctets = freeOctets
            self.acceptedPerMinute = acceptedPerMinute
            self.isReady = isReady
            self.set = set
        }
    }
    /// The pools for which no other member that accepts mail has an address. Nil if there are none.
    package var solePools: [String]?

    package init(
        node: String, name: String, isSelf: Bool, state: State, address: String?, load: Load?,
        incarnation: UInt64, silentSince: Moment? = nil
    ) {
        self.silentSince = silentSince
        self.node = node
        self.name = name
        self.isSelf = isSelf
        self.state = state
        self.address = address
        self.load = load
        self.incarnation = incarnation
    }

    /// Two letters: U up or D down, then N normal, J joining, L leaving, D draining, S storage sick,
    /// Q quarantined.
    package var letters: String {
        switch state {
        case .alive: "UN"
        case .suspect: "UN"
        case .joining: "UJ"
        case .draining: "UD"
        case .leaving: "UL"
        case .sick: "US"
        case .quarantined: "DQ"
        case .parked, .dead: "DN"
        case .left: "DL"
        }
    }
}

extension MemberRow {
    private static let poolsShown = 5

    /// The start of a warning about `solePools`.
    package static func text(ofSolePools pools: [String], at node: String) -> String {
        let names =
            pools.prefix(poolsShown).joined(separator: ", ") + (pools.count > poolsShown ? " and others" : "")
        return "only \(node) has source addresses for \(pools.count == 1 ? "the pool" : "the pools") \(names)"
    }
}
