package import MailValues
package import SMTPProtocol

/// The entries that orders, turns and blame treat alike. The scheduler queues each stream separately.
///
/// Ordinary mail without a tenant and without a mailing is in no stream.
package struct MailStream: Sendable, Hashable {
    /// Which mail of one tenant goes first.
    package enum Rank: Int, Sendable {
        case urgent, ordinary, bulk

        /// A priority moves mail by one rank.
        package init(_ kind: DeliveryRequest.Kind?, priority: Int8) {
            let declared =
                switch kind {
                case .transactional: Rank.urgent
                case nil: Rank.ordinary
                case .bulk: Rank.bulk
                }
            self = Rank(rawValue: declared.rawValue - Int(priority.signum())) ?? declared
        }
    }

    /// What has chosen the pool of the entries, and so what can move them.
    package enum PoolOrigin: Sendable {
        /// The field `pool` of the tenant, or nothing.
        case tenant
        /// A header, the account or the sender's domain. Only the order for a mailing overrides them.
        case sender
        /// The alias that forwards the mail. No order of the sender overrides it.
        case alias
    }

    /// The tenant that sends the mail. Nil for the provider's mail, and for mail from outside.
    package var tenant: String?
    /// Another tenant, whose alias forwards the mail to the outside.
    package var forwarder: String?
    package var label: String?
    /// The author's domain if the envelope has it, or else that of the envelope sender.
    package var senderDomain: Domain?
    /// Separates the mail of tenants that had the same name: the last time before its acceptance at which one of them
    /// began or ended. Nil stands for mail that is accepted now.
    package var period: Timestamp?
    package var rank = Rank.ordinary
    package var poolOrigin = PoolOrigin.sender
    /// The entries may have any label and any sender.
    package private(set) var isMixed = false

    package init(tenant: String? = nil, label: String? = nil) { (self.tenant, self.label) = (tenant, label) }

    /// The stream that takes the entries if this one is not worth a queue of its own.
    package var mixed: MailStream {
        var stream = self
        (stream.label, stream.senderDomain, stream.isMixed) = (nil, nil, true)
        return stream
    }
}

/// What the orders of the provider and of the tenant mean for one stream.
package struct StreamOrder: Sendable, Equatable {
    /// Why no attempt may start.
    package enum Stop: Sendable, Equatable {
        case suspended(tenant: String)
        /// Without a label, for all mail of the tenant. Without a tenant, for the provider's mailing.
        case paused(tenant: String?, label: String?)
        case cancelled(tenant: String?, label: String?)

        package var isCancellation: Bool { if case .cancelled = self { true } else { false } }

        /// `the mailing spring is paused`.
        package var text: String {
            func subject(_ tenant: String?, _ label: String?) -> String {
                label.map { "the mailing \($0)" } ?? "the mail of the tenant \(tenant ?? "")"
            }
            return switch self {
            case .suspended(let tenant): "the tenant \(tenant) is suspended"
            case .paused(let tenant, let label): "\(subject(tenant, label)) is paused"
            case .cancelled(let tenant, let label): "\(subject(tenant, label)) is cancelled"
            }
        }
    }

    package var stop: Stop?
    /// The name of the pool that replaces the one of the entries.
    package var pool: String?
    /// An order names the stream's label.
    package var namesLabel = false
    /// The times that `MailStream.period` is chosen from. If they change, the entries must be sorted again.
    package var periods: [Timestamp] = []

    package init(stop: Stop? = nil, pool: String? = nil) { (self.stop, self.pool) = (stop, pool) }
}
