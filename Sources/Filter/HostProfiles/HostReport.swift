package import AdminProtocol
package import MailValues

/// A sender's last hour against its habits: one row of `GET /v1/hosts`.
package struct HostRow: Sendable, Codable {
    package var sender: String
    package var restriction = Restriction.none
    /// The restriction is only recorded.
    package var isWatched = false
    package var since: Moment?
    package var reasons: [String] = []
    /// On all members.
    package var lastHour = Activity()
    package var usual: Habits.Peak?
    package var recipientLimit = 0
    package var liftedUntil: Moment?
    /// The operator's last release, drop or isolation.
    package var decidedAt: Moment?
    /// The client sends for many, so abuse restricts only a part of its mail.
    package var isShared: Bool?
    /// The names of those parts that are slowed down, held or isolated.
    package var restrictedParts: [String]?
    /// Those of the last 24 hours. Nil if the sender has no allowance of its own.
    package var strangers: Int?
    package var strangerLimit: Int?
    /// In the answer to `?address=`: that address.
    package var author: String?

    package init(_ sender: InsideSender) { self.sender = sender.description }
}

package struct HostList: Sendable, Codable {
    package var schema = AdminAPI.schema
    package var mode: String
    /// The strictest restriction first, then the busiest.
    package var hosts: [HostRow]

    package init(mode: String, hosts: [HostRow]) {
        self.mode = mode
        self.hosts = hosts
    }
}

/// `GET /v1/hosts/report?sender=`
package struct HostReport: Sendable, Codable {
    package struct Message: Sendable, Codable {
        package var id: String
        package var at: Moment
        package var client: String?
        package var from: String
        package var to: String
        package var subject: String
        package var score: Double
        package var action: String

        package init(
            id: String, at: Timestamp, client: String?, from: String, to: String, subject: String,
            score: Double, action: String
        ) {
            (self.id, self.at, self.client, self.from, self.to) = (id, Moment(at), client, from, to)
            (self.subject, self.score, self.action) = (
                String(subject.unicodeScalars.prefix(100)), score, action
            )
        }
    }

    /// What one member did. Except for `held`, it covers the time since the member started.
    package struct Node: Sendable, Codable {
        package var name = ""
        package var held = 0
        package var deferred = 0
        package var stopped = 0
        /// The first suspicious messages, and the latest.
        package var messages: [Message] = []

        package init() {}
    }

    package var schema = AdminAPI.schema
    package var host: HostRow
    package var history: [Ruling]
    package var nodes: [Node] = []
    package var unanswered: [String: String] = [:]

    package init(_ host: HostRow, history: [Ruling]) {
        self.host = host
        self.history = history
    }

    /// The report as text, for the terminal and for the notice. It quotes the sender.
    package var lines: [String] {
        let hour = host.lastHour
        let isPartly = host.restriction == .none && host.restrictedParts != nil
        let state = isPartly ? "some of its mail is restricted" : host.stateText
        var lines = ["\(host.sender): \(state)\(host.since.map { " since \($0)" } ?? "")"]
        lines +=
            host.reasons.map { "  \($0)" }
            + (host.liftedUntil.map { ["  its limits are lifted until \($0)"] } ?? [])
        if host.isShared == true {
            lines.append("  it sends for many, so each of its senders is judged alone")
        }
        lines += (host.restrictedParts ?? []).map { "  restricted: \($0)" }
        if let used = host.strangers, let limit = host.strangerLimit, InsideSender(host.sender)?.subset == nil
        {
            lines.append("  \(used.counted("stranger")) in the last 24 hours; the allowance is \(limit)")
        }
        let isPart = InsideSender(host.sender)?.isClient == false
        lines += [
            "", "Last hour, on all nodes:",
            "  \(hour.messages.counted("message")): \(hour.spam) like spam, \(hour.viruses) with a virus, \(hour.traps) to a trap",
            "  \(hour.recipients.counted("recipient"))\(isPart ? "" : " (limit \(host.recipientLimit) outside)"): \(hour.ownRecipients ?? 0) our own, \(hour.newRecipients) new, \(hour.unknownRecipients) unknown",
            "  HELO names: \(hour.helloNames.count), sender domains: \(hour.senderDomains.count)"
                + (hour.countries.isEmpty
                    ? "" : ", countries: \(hour.countries.sorted().joined(separator: " "))"),
        ]
        if let usual = host.usual {
            lines.append("  its busiest hour before today had \(usual.recipients.counted("recipient"))")
        }
        if !history.isEmpty { lines += ["", "History:"] + history.map { "  " + $0.text } }
        lines += ["", "Nodes:"]
        lines += nodes.map {
            "  \($0.name): \($0.held.counted("message")) held, \($0.stopped) stopped by the filter, \($0.deferred.counted("recipient")) deferred"
        }
        lines += unanswered.sorted { $0.key < $1.key }.map { "  \($0.key) did not answer: \($0.value)" }
        let messages = nodes.flatMap { node in node.messages.map { (node.name, $0) } }.sorted {
            $0.1.at < $1.1.at
        }
        if !messages.isEmpty { lines += ["", "Messages (see `chappe explain ID`):"] }
        for (node, message) in messages {
            lines += [
                "  \(message.at) \(message.id) on \(node): score \(message.score), filter: \(message.action)",
                "    \(message.client ?? "-") <\(message.from)> to <\(message.to)>: \(message.subject)",
            ]
        }
        return lines
    }
}

/// The body of `POST /v1/hosts/release`, `drop`, `isolate` and `lift`.
package struct HostChange: Sendable, Codable {
    package var sender: String
    package var reason: String
    /// For `lift`. 0 ends a lift.
    package var seconds: Int?

    package init(_ sender: InsideSender, reason: String, seconds: Int? = nil) {
        self.sender = sender.description
        self.reason = reason
        self.seconds = seconds
    }
}

package struct HostChangeAnswer: Sendable, Codable {
    package var schema = AdminAPI.schema
    /// The messages that were held, released or deleted, by member.
    package var messages: [String: Int] = [:]
    /// Released messages that have another hold, such as the filter's.
    package var stillHeld = 0
    /// These members act when they are back.
    package var unanswered: [String: String] = [:]

    package init() {}
}

extension HostRow {
    package var stateText: String {
        let text =
            switch restriction {
            case .none: "not restricted"
            case .unusual: "unusual"
            case .slow: "slowed down"
            case .hold: "held"
            case .isolate: "isolated"
            }
        return isWatched && restriction > .unusual ? "would be \(text)" : text
    }
}

extension Ruling {
    fileprivate var text: String {
        let what =
            kind == .found ? restriction.rawValue + (isWatched == true ? " (watch)" : "") : kind.rawValue
        return "\(at) \(what), by \(Caller.displayName(of: by)): \(reasons.joined(separator: "; "))"
    }
}
