package import MailValues
package import MessageFormat
package import QueueEngine
import RoutingPolicy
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

    /// Limits how often one message is stored for the same owners. With more groups, those of one kind and one
    /// keeper share the tags of the first.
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
    /// See `Envelope.keeper`. Nil for the first owner on the paths.
    package var keeper: MailOwner?
    /// The split waits for a reason other than its content.
    package var hold: Envelope.Hold?
    /// Why the paths of these recipients are stopped.
    var stopCause: PathStop.Cause?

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
        case .deliver where hold == nil: isSpam ? .tagged : .good
        case .deliver, .hold: isSpam ? .heldAndTagged : .held
        case .quarantine(let record): record.isAdministratorOnly ? .administratorOnly : .quarantined
        case .discard: .discarded
        }
    }

    private var forward: QuarantineRecord.Forward? {
        if case .quarantine(let record) = disposition { record.forward } else { nil }
    }

    /// Groups that contain each recipient exactly once, mildest first. The recipients of one have the same owners.
    static func partition(_ groups: [Self], of recipients: [Recipient]) -> [Self] {
        let isUniform = recipients.haveSameOwners
        if isUniform, !recipients.isEmpty {
            if groups.isEmpty { return [Self(recipients: Array(recipients.indices))] }
            if groups.count == 1, groups[0].recipients.elementsEqual(recipients.indices) { return groups }
        }
        var remaining = Set(recipients.indices)
        var (places, parts) = ([[MailOwner]: Int](), [[Self]]())
        for group in groups + [Self(recipients: Array(recipients.indices))] {
            var members: [Int: [Int]] = [:]
            for index in group.recipients where remaining.remove(index) != nil {
                let owners = isUniform ? [] : recipients[index].path.owners
                let place = places[owners] ?? parts.count
                if place == parts.count { parts.append([]) }
                places[owners] = place
                members[place, default: []].append(index)
            }
            for (place, indices) in members {
                var part = group
                part.recipients = indices
                parts[place].append(part)
            }
        }
        return parts.flatMap(limited).sorted { $0.kind < $1.kind }
    }

    private static func limited(_ groups: [Self]) -> [Self] {
        guard groups.count > countMost else { return groups }
        return groups.reduce(into: []) { merged, group in
            guard
                let index = merged.firstIndex(where: {
                    ($0.kind, $0.keeper, $0.forward, $0.hold) == (
                        group.kind, group.keeper, group.forward, group.hold
                    )
                })
            else { return merged.append(group) }
            merged[index].recipients += group.recipients
        }
    }
}

extension [Recipient] {
    var haveSameOwners: Bool {
        dropFirst().allSatisfy { $0.approach == self[0].approach || $0.path.owners == self[0].path.owners }
    }
}
