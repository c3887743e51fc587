package import AdminProtocol
import MailValues
import QueueEngine

extension QueueEntry {
    /// The entry as a tenant sees it; nil if nothing in it waits for that tenant.
    ///
    /// - Parameter soleTenant: The tenant of the message, which counts if the entry has no paths.
    package func view(for tenant: String, soleTenant: String?) -> QueueEntry? {
        var view = self
        view.tenants = nil
        view.recipients.removeAll { $0.isArchiveCopy == true }
        if recipients.contains(where: { $0.isArchiveCopy == true && $0.state == .waiting }) {
            (view.obstacle, view.obstacleHost) = (nil, nil)
        }
        let isShared = view.recipients.contains { $0.path != nil }
        let own = isShared ? view.part(of: tenant) : tenant == soleTenant ? view : nil
        return own?.recipients.contains { $0.state == .waiting } == true ? own : nil
    }

    private func part(of tenant: String) -> QueueEntry? {
        func place(among recipients: [Recipient]) -> Position? {
            Position(
                of: tenant, on: recipients.compactMap { $0.path.flatMap { EventPath($0) } },
                keeper: keptBy.flatMap { MailOwner(eventName: $0) }, withRepeats: false)
        }
        guard let position = place(among: recipients) else { return nil }
        var view = self
        view.keptBy = nil
        view.recipients = recipients.compactMap { whole in
            guard let address = place(among: [whole])?.recipients.last else { return nil }
            var recipient = whole
            (recipient.address, recipient.path) = (address, nil)
            if !position.isLast {
                (recipient.lastHost, recipient.lastReply) = (nil, whole.lastReply.map(Position.codes))
            }
            return recipient
        }
        if !position.isFirst {
            (view.listener, view.client, view.account) = ("", nil, nil)
            (view.mailing, view.mailingKind) = (nil, nil)
        }
        if !position.isLast { (view.obstacle, view.obstacleHost) = (nil, nil) }
        let holds = ((hold.map { [$0] } ?? []) + (otherHolds ?? [])).compactMap { hold in
            position.name(ofHolder: hold.by).map {
                $0 == hold.by ? hold : Hold(by: $0, reason: "it waits for a review", since: hold.since)
            }
        }
        (view.hold, view.otherHolds) = (holds.first, holds.count > 1 ? Array(holds.dropFirst()) : nil)
        if hold != nil, holds.isEmpty { view.state = .waiting }
        return view
    }
}
