/// What an operator can do to messages in the queue.
package enum QueueAction: String, Codable, Sendable, CaseIterable {
    /// No attempt until released.
    case hold
    case release
    /// Due now.
    case retry
    /// Given up: the sender hears of it.
    case bounce
    /// Gone: nobody hears of it.
    case delete
}

/// The body of `POST /v1/queue/<action>`.
package struct QueueChangeRequest: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    package var filter: QueueFilter
    /// Why; goes into events, holds and, of a bounce, not to the sender.
    package var reason: String
    /// Count, and change nothing.
    package var dryRun: Bool
    /// Act on all members, and not only on this node.
    package var allNodes: Bool?

    package init(filter: QueueFilter, reason: String, dryRun: Bool = false) {
        self.filter = filter
        self.reason = reason
        self.dryRun = dryRun
    }
}

/// The result of a queue action.
package struct QueueChangeAnswer: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    package var action: QueueAction
    package var dryRun: Bool
    /// Messages that fit the filter.
    package var matched: Int
    /// Messages changed; fewer than `matched` where an attempt was in hand or nothing was to be done.
    package var changed: Int
    /// Messages that it does not change as they stand: a hold those that are held, a release those that are not, a retry those
    /// that are held. Nil from a node of an earlier release.
    package var inapplicable: Int?
    /// Changed messages that lost one hold and still have another. Nil if there are none.
    package var stillHeld: Int?
    /// Matched messages that are offered to another node in a handover. Nil if there are none.
    package var offered: Int?
    /// Members whose copies lack the change, so that they would send the mail if this node died. Nil if there are none.
    package var holdersBehind: [String]?
    /// Without `allNodes`: the members whose mail was left as it is. Nil outside a cluster.
    package var otherNodes: [String]?
    /// With `allNodes`: the members that have answered.
    package var nodes: [String]?
    /// The reason for each member whose mail was not covered, or only in part. Nil if there are none.
    package var unanswered: [String: String]?
    /// Some of them, at most a hundred.
    package var ids: [String]

    package init(
        action: QueueAction, dryRun: Bool, matched: Int, changed: Int, inapplicable: Int? = nil,
        stillHeld: Int? = nil, offered: Int? = nil, ids: [String]
    ) {
        self.action = action
        self.dryRun = dryRun
        self.matched = matched
        self.changed = changed
        self.inapplicable = inapplicable
        self.stillHeld = stillHeld
        self.offered = offered
        self.ids = ids
    }
}

extension QueueChangeAnswer {
    package mutating func add(_ other: QueueChangeAnswer) {
        matched &+= other.matched
        if let more = other.offered { offered = (offered ?? 0) &+ more }
        changed &+= other.changed
        if let more = other.inapplicable { inapplicable = (inapplicable ?? 0) &+ more }
        if let more = other.stillHeld { stillHeld = (stillHeld ?? 0) &+ more }
        holdersBehind = other.holdersBehind ?? holdersBehind
        (otherNodes, nodes) = (other.otherNodes ?? otherNodes, other.nodes ?? nodes)
        if let more = other.unanswered { unanswered = more.merging(unanswered ?? [:]) { $1 } }
        ids += other.ids
    }
}

extension QueueChangeRequest {
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            filter: try fields.value(.filter, or: QueueFilter()), reason: try fields.value(.reason, or: ""),
            dryRun: try fields.value(.dryRun, or: false))
        allNodes = try fields.decodeIfPresent(Bool.self, forKey: .allNodes)
        schema = try fields.value(.schema, or: AdminAPI.schema)
    }
}
