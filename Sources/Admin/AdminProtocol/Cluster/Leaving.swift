/// The body of `POST /v1/leave` (start or continue) and `DELETE /v1/leave` (cancel).
package struct LeaveRequest: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    package var reason: String
    package init(reason: String) { self.reason = reason }
}

/// The progress of a handover: the answer to all requests to `/v1/leave`.
package struct LeaveProgress: Codable, Hashable, Sendable {
    package enum Phase: String, Codable, Sendable, CaseIterable {
        case staying, stoppingIntake, giving, confirming, bequeathing, signing, left
    }

    package struct Receiver: Codable, Hashable, Sendable {
        package var name: String
        package var messages: Int
        package init(name: String, messages: Int) {
            self.name = name
            self.messages = messages
        }
    }

    package var schema = AdminAPI.schema
    package var phase: Phase
    /// In the queue when it began, and since.
    package var messages: Int
    package var handedOver: Int
    package var delivered: Int
    package var bounced: Int
    /// Still without another owner.
    package var waiting: Int
    /// The receivers. The field name is part of the released API.
    package var heirs: [Receiver]
    /// Why it does not go on; nil: it does.
    package var obstacle: String?
    /// Messages taken back from evicted receivers since the node started. They may be delivered twice. Nil if none.
    package var possibleDuplicates: Int?

    package init(
        phase: Phase, messages: Int, handedOver: Int, delivered: Int, bounced: Int, waiting: Int,
        heirs: [Receiver],
        obstacle: String?
    ) {
        self.phase = phase
        self.messages = messages
        self.handedOver = handedOver
        self.delivered = delivered
        self.bounced = bounced
        self.waiting = waiting
        self.heirs = heirs
        self.obstacle = obstacle
    }
}

/// `GET /v1/cluster/can-stop` and `GET /v1/cluster/doctor`: findings and their remedies.
package struct Checkup: Codable, Hashable, Sendable {
    package struct Finding: Codable, Hashable, Sendable {
        package var severity: NodeStatus.Health
        /// What is so.
        package var what: String
        /// The line that mends it; nil where nothing has to be.
        package var advice: String?
        package init(_ severity: NodeStatus.Health, _ what: String, advice: String? = nil) {
            self.severity = severity
            self.what = what
            self.advice = advice
        }
    }

    package var schema = AdminAPI.schema
    package var findings: [Finding]
    package init(_ findings: [Finding]) { self.findings = findings }
    package var health: NodeStatus.Health { findings.lazy.map(\.severity).max() ?? .ok }
}

extension LeaveRequest {
    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        self.init(reason: try fields.value(.reason, or: ""))
        schema = try fields.value(.schema, or: AdminAPI.schema)
    }
}
