import AdminProtocol
package import Bounces
import CustomerObjects
import FoundationEssentials
package import MailValues
package import QueueEngine
import Telemetry

/// What erasures leave of a message, of its history, and of an entry of the suppression list.
extension Erasures {
    /// The message with the recipients who still get it, which may be none. Nil if no erasure concerns it.
    ///
    /// The copies for the provider's archive always stay.
    package func rest(of envelope: Envelope) -> Envelope? {
        guard let latest, Self.time(of: envelope) <= latest else { return nil }
        var rest = envelope
        rest.recipients.removeAll { covers($0, of: envelope) }
        guard rest.recipients.count < envelope.recipients.count else { return nil }
        rest.recipients.removeAll { $0.progress.state != .waiting }
        return rest.withoutCopies.isEmpty ? envelope.waitingCopies(id: envelope.id) ?? rest : rest
    }

    package func covers(_ recipient: Recipient, of envelope: Envelope) -> Bool {
        !covering(recipient, of: envelope).isEmpty
    }

    /// Names the erasures that concern the message, without their addresses.
    package func reason(for envelope: Envelope) -> String {
        let all = envelope.recipients.flatMap { covering($0, of: envelope) }
        return Set(all.map { "\($0.summary) at \($0.period.upperBound.rfc3339)" }).sorted().joined(
            separator: ", ")
    }

    private func covering(_ recipient: Recipient, of envelope: Envelope) -> [Erasure] {
        guard !envelope.isArchiveCopy(recipient) else { return [] }
        let (path, sender) = (envelope.path(of: recipient), envelope.reversePath.mailbox.map { [$0] } ?? [])
        let steps = path.steps.map(\.address)
        var owner = Self.soleTenant(on: [envelope.owners])
        if let tenant = owner, let directory {
            // The mail of a moved domain is shared with its new owner.
            let own = path.sender == .tenant(tenant) ? sender + steps : steps
            if own.contains(where: { directory.hasMovedWithMail($0.domain, from: tenant) }) { owner = nil }
        }
        return covering((sender + steps).map { ListAddress($0) }, of: owner, at: Self.time(of: envelope))
    }

    /// A node that returns keeps what was taken over as dropped mail, under new ids.
    private static func time(of envelope: Envelope) -> Timestamp {
        envelope.drop == nil ? envelope.id.time : min(envelope.id.time, envelope.acceptedAt)
    }

    /// A quick test of one event.
    package func mayConcern(_ line: [UInt8]) -> Bool {
        hasAddress(in: line) || hasTenants && Self.owner(of: [line]).flatMap(time(ofTenant:)) != nil
    }

    /// The events of one message without the erased addresses. Nil if they are erased altogether.
    package func rest(ofHistory lines: [[UInt8]], at time: Timestamp) -> [[UInt8]]? {
        guard lines.contains(where: mayConcern) else { return lines }
        let owner = Self.owner(of: lines)
        func isErased(_ text: String) -> Bool {
            ListAddress(text).map { covers($0, of: owner, at: time) } ?? false
        }
        func isOnlyAboutErased(_ line: [UInt8]) -> Bool {
            if EventLine.text("from", in: line).map(isErased) == true { return true }
            return [.reception, .rejection].contains(EventLine.kind(of: line))
                && EventLine.count(of: "rcpt_to", in: line) == 1
                && EventLine.text("rcpt_to", in: line).map(isErased) == true
        }
        if covers(tenant: owner, at: time) || lines.contains(where: isOnlyAboutErased) { return nil }
        return lines.map { line in
            let masked = masking(line, of: owner, at: time)
            let isAuthor =
                EventLine.text("header_from", in: masked) != EventLine.text("header_from", in: line)
            return isAuthor ? ["header_from", "subject"].reduce(masked, Self.emptying) : masked
        }
    }

    /// An erased address stays suppressed, under its pseudonym. Nil for the entry of an erased tenant, unless a
    /// moved domain still needs it.
    package func rest(of entry: Suppression) -> Suppression? {
        let time = min(entry.changedAt, QueueID(entry.origin)?.time ?? entry.changedAt)
        if let tenant = entry.address.tenant, covers(tenant: tenant, at: time),
            directory?.hasMovedDomains(from: tenant) != true
        {
            return nil
        }
        guard covers(entry.address, of: entry.address.tenant, at: time),
            let pseudonym = pseudonym(of: entry.address)
        else { return entry }
        return Suppression(
            pseudonym, entry.reason, at: entry.changedAt, expires: entry.expires, note: "", origin: "erasure",
            scope: entry.scope)
    }

    private static func owner(of lines: [[UInt8]]) -> String? {
        let paths = lines.flatMap { line -> [[MailOwner]] in
            guard EventLine.value("paths", in: line) != nil else {
                return EventLine.value("tenant", in: line).map { [[.tenant($0)]] } ?? []
            }
            let event = try? JSONDecoder().decode(EventRecord.self, from: Data(line))
            guard case .list(let texts) = event?.fields["paths"] else { return [[.provider]] }
            return texts.map { EventPath($0)?.legs.map(\.owner) ?? [.provider] }
        }
        return soleTenant(on: paths)
    }

    /// What the provider sends to a tenant is that tenant's. Any other mail between owners is not one's alone.
    private static func soleTenant(on paths: [[MailOwner]]) -> String? {
        let owners = Set(paths.flatMap { $0.dropFirst($0.count > 1 && $0[0] == .provider ? 1 : 0) })
        return owners.count == 1 ? owners.first?.tenant : nil
    }

    private static func emptying(_ line: [UInt8], field name: String) -> [UInt8] {
        guard let start = line.firstRange(of: Array(",\"\(name)\":\"".utf8))?.upperBound else { return line }
        var end = start
        while end < line.count, line[end] != UInt8(ascii: "\"") {
            end += line[end] == UInt8(ascii: "\\") ? 2 : 1
        }
        return Array(line[..<start] + line.dropFirst(end))
    }
}
