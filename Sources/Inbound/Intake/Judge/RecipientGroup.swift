package import MessageFormat
package import QueueEngine
package import Telemetry

/// A field that a judge adds to the event of a message. The judge limits its size.
package struct EventField: Sendable, Equatable {
    package let name: StaticString
    package let value: Event.Value

    package init(_ name: StaticString, _ value: Event.Value) {
        self.name = name
        self.value = value
    }

    package static func == (left: Self, right: Self) -> Bool {
        left.name.description == right.name.description && left.value == right.value
    }
}

/// The recipients of one message that have the same result. Each group gets its own split and id.
package struct RecipientGroup: Sendable, Equatable {
    package enum Disposition: Sendable, Equatable {
        case deliver
        /// The message stays in the queue until `chappe queue release`.
        case hold(reason: String)
        case quarantine(QuarantineRecord)
        /// Only the history of the message is stored.
        case discard(reason: String)
    }

    /// Limits how often one message is stored. With more groups, those of one kind share the tags of the first.
    package static let countMost = 8

    /// Indices into `ReceivedMessage.recipients`.
    package var recipients: [Int]
    package var disposition: Disposition
    /// The tags mark the message as spam.
    package var isSpam: Bool
    /// Header fields below those of the `Judgement`.
    package var tags: [AddedField]
    /// Event fields after those of the `Judgement`.
    package var fields: [EventField]
    /// See `Envelope.quarantineOnFailure`.
    package var quarantineOnFailure: QuarantineRecord?

    package init(
        recipients: [Int], _ disposition: Disposition = .deliver, isSpam: Bool = false,
        tags: [AddedField] = [], fields: [EventField] = []
    ) {
        self.recipients = recipients
        self.disposition = disposition
        self.isSpam = isSpam
        self.tags = tags
        self.fields = fields
    }

    /// Mildest first.
    enum Kind: Comparable {
        case good, tagged, held, heldAndTagged, quarantined, administratorOnly, discarded
    }

    var kind: Kind {
        switch disposition {
        case .deliver: isSpam ? .tagged : .good
        case .hold: isSpam ? .heldAndTagged : .held
        case .quarantine(let record): record.isAdministratorOnly ? .administratorOnly : .quarantined
        case .discard: .discarded
        }
    }

    /// At most `countMost` groups that contain each recipient exactly once, mildest first.
    static func partition(_ groups: [Self], recipientCount: Int) -> [Self] {
        if groups.count == 1, recipientCount > 0, groups[0].recipients.elementsEqual(0..<recipientCount) {
            return groups
        }
        var remaining = Set(0..<recipientCount)
        var all = groups + [Self(recipients: Array(0..<recipientCount))]
        for index in all.indices {
            all[index].recipients = all[index].recipients.filter { remaining.remove($0) != nil }
        }
        all = all.filter { !$0.recipients.isEmpty }.sorted { $0.kind < $1.kind }
        guard all.count > countMost else { return all }
        return all.reduce(into: []) { merged, group in
            guard merged.last?.kind == group.kind else { return merged.append(group) }
            merged[merged.count - 1].recipients += group.recipients
        }
    }
}
