package import MailValues

/// A member may stop mail on another node, but must not destroy it. What it deletes is *dropped*: the message leaves
/// the queue or the quarantine, and stays in the store until it is recovered or its time ends.
///
/// A dropped message has the drop as its first hold, and always a quarantine record. So an earlier release keeps it in
/// quarantine, where no queue command, campaign or host decision reaches it.
extension Envelope {
    private static let dropPrefix = "dropped:"
    /// The only finding of a quarantine record that the drop has added.
    private static let dropFinding = "queue.dropped"
    /// Stored in the reason of a leftover, as in version 0.3.0.
    private static let leftoverAdvice = "; recover it only if `chappe explain "

    /// The hold that says who dropped the message, and when.
    package var drop: Hold? { holds.first { $0.by.hasPrefix(Self.dropPrefix) } }

    /// The member that asked for the drop.
    package var droppingMember: String? { drop.map { String($0.by.dropFirst(Self.dropPrefix.count)) } }

    /// Whether a dropped message came from the quarantine.
    package var wasQuarantined: Bool { quarantine.map { $0.findings != [Self.dropFinding] } ?? false }

    package func dropped(member: String, by: String, reason: String, at now: Timestamp) -> Envelope {
        var dropped = self
        let (member, why) = (QuarantineRecord.line(member), QuarantineRecord.line("\(by): \(reason)"))
        if !isQuarantined {
            let record = QuarantineRecord(
                reason: "dropped by \(why)", score: 0, subject: "", author: "", findings: [Self.dropFinding],
                isAdministratorOnly: true)
            dropped.add(record.hold(since: now))
        }
        // A campaign or a sender's restriction ends without a look at dropped mail, so its hold would stay.
        dropped.holds.removeAll { $0.isByCampaign || $0.isBySender }
        dropped.holds.insert(Hold(by: Self.dropPrefix + member, reason: why, since: now), at: 0)
        return dropped
    }

    /// Whether the message was dropped because another node has continued or finished it.
    package var isLeftover: Bool { drop?.reason.contains(Self.leftoverAdvice) == true }

    /// A message that is dropped already keeps the member and the time of that drop.
    ///
    /// - Parameter id: The id under which the other node knows the message.
    package func leftover(of id: QueueID, member: String, reason: String, at now: Timestamp) -> Envelope {
        let reason = "\(reason)\(Self.leftoverAdvice)\(id)` shows a loss"
        guard let index = holds.firstIndex(where: { $0 == drop }) else {
            return dropped(member: member, by: member, reason: reason, at: now)
        }
        var leftover = self
        leftover.holds[index].reason = QuarantineRecord.line("\(member): \(reason)")
        return leftover
    }

    /// The message counts as accepted now. So it has the full time for delivery, and the same drop does not cover it again.
    package func recovered(at now: Timestamp) -> Envelope {
        var recovered = self
        let wasQuarantined = wasQuarantined
        recovered.holds.removeAll {
            $0.by.hasPrefix(Self.dropPrefix) || $0.isBySender || ($0.isQuarantine && !wasQuarantined)
        }
        guard !wasQuarantined else { return recovered }
        // The operator has chosen this message, so its campaign must not hold it again.
        (recovered.acceptedAt, recovered.deadline, recovered.fingerprints) = (now, nil, [])
        recovered.expiry = nil
        return recovered
    }
}
