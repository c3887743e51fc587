package import MailValues

/// The part of a node's queue that one tenant uses in one direction.
///
/// A message counts only for the first tenant on its path, so no tenant can use up the share of another. The directions
/// are separate, so mail from strangers does not count against what a tenant may send.
package struct QueueShare: Sendable, Hashable {
    package struct Use: Sendable, Equatable {
        /// What the store writes and reserves for an entry, besides the content.
        package static let octetsPerEntry = 4096

        package var messages = 0
        package var octets = 0

        package init() {}

        /// A share may grow until it is as large as the remaining room. So the largest one is refused first, and it
        /// leaves as much to the others.
        package func isFull(roomOctets: Int, messagesMost: Int?) -> Bool {
            (messages > 0 || octets > 0) && (octets >= roomOctets || messages >= messagesMost ?? .max)
        }
    }

    package let tenant: String
    package let isIncoming: Bool

    package init(tenant: String, isIncoming: Bool) { (self.tenant, self.isIncoming) = (tenant, isIncoming) }

    package init?(_ path: RecipientPath) { self.init(path.sender, path.steps, nil) }

    package init?(_ envelope: Envelope) {
        guard let first = envelope.recipients.first else { return nil }
        if let approach = first.approach {
            self.init(approach.sender, approach.aliases, approach.receiver)
        } else {
            guard envelope.tenant != nil else { return nil }
            self.init(envelope.path(of: first))
        }
    }

    private init?(_ sender: MailOwner?, _ steps: [RecipientPath.Step], _ last: MailOwner?) {
        let receiver = steps.first { $0.owner?.tenant != nil }?.owner ?? last
        guard let tenant = sender?.tenant ?? receiver?.tenant else { return nil }
        self.init(tenant: tenant, isIncoming: sender?.tenant == nil)
    }
}
