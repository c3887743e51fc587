package import MailValues
package import Telemetry

extension Recipient {
    /// Whether its path has several owners.
    package var changesOwner: Bool { approach?.changesOwner == true }

    /// Whether an alias of another owner than the sender leads to it.
    package var isHiddenFromSender: Bool {
        guard let approach, let sender = approach.sender else { return false }
        return approach.aliases.contains { $0.owner ?? sender != sender }
    }
}

/// What events say about the recipients and the owners of a message.
extension Envelope {
    /// Recipients that a reception or a rejection names.
    package static let recipientsInEvent = 20
    /// Limits each list that a reception has for the search. That is about 1,000 addresses.
    package static let searchedOctetsMost = 24 << 10

    /// The first texts, as far as they fit into `searchedOctetsMost`.
    package static func searched(_ texts: [String]) -> [String] {
        var room = searchedOctetsMost
        return Array(
            texts.prefix {
                room -= $0.utf8.count
                return room >= 0
            })
    }

    /// Whether a client's message passes from one owner to another.
    package var changesOwner: Bool {
        guard !recipients.isEmpty, origin.client != nil else { return false }
        return recipients[0].approach?.changesOwner ?? hidesTargets
    }

    package func eventPath(of recipient: Recipient) -> EventPath {
        EventPath(path(of: recipient), repeatedLegs: Int(recipient.repeatedLegs))
    }

    /// The recipient in the fields `to` and `rcpt_to`, which release 0.3.0 shows to the sending tenant.
    package func shownAddress(of recipient: Recipient) -> String {
        guard hidesTargets, let known = eventPath(of: recipient).legs.first?.addresses.last else {
            return recipient.mailbox.description
        }
        return known
    }

    /// Adds the recipients to a reception, without the archive's copies.
    ///
    /// - Parameter hasOtherOwners: The transaction also had recipients of other owners, which the event may name.
    package func describeRecipients(in event: inout Event, hasOtherOwners: Bool = false) {
        let real = withoutCopies
        let shown = real.prefix(Self.recipientsInEvent).map(shownAddress)
        event.add("to", .list(shown))
        event.add("rcpt_to", .list(shown))
        event.add("recipients", .number(Int64(real.count)))
        if hasOtherOwners || changesOwner {
            let paths = real.sorted { $0.repeatedLegs < $1.repeatedLegs }.map(eventPath)
            let count = max(shown.count, Self.searched(paths.map(\.description)).count)
            event.add(Array(paths.prefix(count)))
            event.add("judged_for", keeper.eventName)
        } else if real.count > shown.count {
            event.add("further_to", .list(Self.searched(real.dropFirst(shown.count).map(shownAddress))))
        }
    }

    /// The reception of a message that enters or leaves the quarantine under a new id, or that the quarantine wrote.
    package func receptionByQuarantine(copyOf original: QueueID?) -> Event {
        var event = Event(.reception, at: acceptedAt, message: id)
        event.add("listener", "quarantine")
        event.add("from", reversePath.description)
        describeRecipients(in: &event)
        event.add("size", .number(Int64(sizeOctets)))
        event.add("copy_of", original?.description)
        describeLabels { event.add($0, $1) }
        if !isQuarantined { event.add(TenantCount.ofRelease(self)) }
        return event
    }
}

extension Event {
    /// Names both sides. A tenant then gets only its own view of the event.
    package mutating func add(_ paths: [EventPath]) {
        let receivers = Set(paths.flatMap(\.legs).filter { !$0.isSending }.map(\.owner.eventName))
        add("sent_by", paths.first?.sender?.eventName)
        if !receivers.isEmpty { add("received_by", .list(receivers.sorted())) }
        add("paths", .list(paths.map(\.description)))
    }

    /// Limits the event of a refused message, which is not split by owners.
    package static let refusedPathsMost = 200

    /// Adds the first paths, and one for each further sequence of owners, if the message has several owners.
    package mutating func addPaths(ofRefused recipients: [Recipient]) {
        guard recipients.contains(where: \.changesOwner) else { return }
        var seen: Set<[MailOwner]> = []
        let paths = recipients.compactMap { $0.approach?.path(to: $0.mailbox) }.enumerated().filter {
            seen.insert($0.element.owners).inserted || $0.offset < Envelope.recipientsInEvent
        }
        add(paths.prefix(Self.refusedPathsMost).map { EventPath($0.element) })
    }

    package mutating func add(_ counts: [TenantCount]) {
        if !counts.isEmpty { add("counts", .list(counts.map(\.description))) }
    }
}
