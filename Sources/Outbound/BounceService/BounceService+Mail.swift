package import Bounces
import Delivery
import Intake
package import MailValues
package import MessageFormat
package import QueueEngine
import RoutingPolicy
import Services
import Synchronization
import Telemetry
import Timers

/// What the service does about outgoing mail.
extension BounceService: BounceHandler, BounceObserver {
    package var dropsSuppressed: Bool { settings?.suppressedAction == .drop }

    package func countSuppressed(_ count: Int) { refusals.increment(by: count) }

    package func refusal(of recipient: Mailbox, sender: ReversePath, tenant: String? = nil) -> Reply? {
        guard let settings, settings.suppresses, settings.covers(sender) else { return nil }
        guard !isFetching else { return Self.fetchingReply }
        var stamp: Suppression.Stamp?
        for name in names(of: ListAddress(recipient)) where stamp?.scope != .all {
            do {
                stamp = try self.stamp(of: name, tenant: tenant) ?? stamp
                for owner in formerOwners((tenant, sender.mailbox?.domain)) where stamp?.scope != .all {
                    stamp = try self.stamp(of: name, owner) ?? stamp
                }
            } catch { return error.reply }
        }
        guard let stamp else { return nil }
        return switch stamp.reason {
        case .bounce: SuppressionReplies.bounced
        case .complaint where stamp.scope == .bulk: SuppressionReplies.complainedOfBulk
        case .complaint: SuppressionReplies.complained
        case .manual, .removed: SuppressionReplies.added
        }
    }

    package func suppression(of recipient: Recipient, in envelope: Envelope) -> Reply? {
        guard
            let reply = refusal(of: recipient.written, sender: envelope.reversePath, tenant: envelope.tenant),
            !envelope.mailing.isTransactional || reply.cause != .suppression(sparesTransactional: true)
        else { return nil }
        if !reply.isTransient { countSuppressed(1) }
        return reply
    }

    /// Of the provider's list, only the entries that an operator has added apply to a tenant.
    func stamp(of address: ListAddress, tenant: String?) throws(StoreError) -> Suppression.Stamp? {
        let own = try list.stamp(of: address.of(tenant)).flatMap {
            $0.applies(at: context.expiry().now) && !isOfEarlierTenant(tenant, at: $0.changedAt) ? $0 : nil
        }
        guard own?.scope != .all, tenant != nil, let common = try list.stamp(of: address) else { return own }
        return common.reason == .manual && common.applies(at: context.expiry().now) ? common : own
    }

    func stamp(of address: ListAddress, _ owner: FormerOwner) throws(StoreError) -> Suppression.Stamp? {
        try list.stamp(of: address.of(owner.tenant)).flatMap {
            $0.applies(at: context.expiry().now) && owner.period.contains($0.changedAt) ? $0 : nil
        }
    }

    package func fields(
        for id: QueueID, sender: ReversePath, tenant: String? = nil, soleRecipient: Mailbox?,
        hidesTargets: Bool = false, signedAuthor: () -> Domain?
    ) -> [AddedField] {
        guard let settings, let secret = settings.secrets.first, settings.covers(sender) else { return [] }
        let text = FeedbackID(
            message: id, recipient: soleRecipient?.description, tenant: tenant, hidesTargets: hidesTargets
        ).text(secret: secret)
        guard !settings.feedbackAddresses.isEmpty,
            let address = signedAuthor().flatMap(settings.feedbackAddress)
        else { return soleRecipient == nil || hidesTargets ? [] : [AddedField("X-Bounce-ID", text)] }
        return [AddedField("CFBL-Address", "\(address); report=arf"), AddedField("CFBL-Feedback-ID", text)]
    }

    package func field(forSplitOf envelope: Envelope, to recipient: Mailbox) -> AddedField? {
        fields(
            for: envelope.id, sender: envelope.reversePath, tenant: envelope.tenant, soleRecipient: recipient
        ) { nil }.first
    }

    package func bounced(_ bounceClass: BounceClass) { bounces[bounceClass].increment() }

    /// The entry goes to the owner that has chosen the address. RCPT reads that list, and no other owner may see the address.
    package func refused(_ recipient: Recipient, of envelope: Envelope, with reply: Reply) {
        guard let settings, envelope.reversePath != .null else { return }
        var (sender, tenant) = (envelope.reversePath, envelope.tenant)
        if recipient.approach?.sender == nil || recipient.isHiddenFromSender,
            let alias = recipient.approach?.aliases.last(where: { $0.owner != nil })
        {
            (sender, tenant) = (.mailbox(alias.address), alias.owner?.tenant)
        }
        guard settings.covers(sender), settings.replies.provesDead(recipient.mailbox, by: reply),
            let entry = entry(
                for: recipient.mailbox, .bounce, note: reply.description, message: envelope.id, tenant: tenant
            )
        else { return }
        state.withLock { if $0.waiting.count < Self.backlogMost { $0.waiting.append(entry) } }
        storing.request()
    }
}
