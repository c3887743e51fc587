import Bounces
package import MailValues
package import MessageFormat
package import QueueEngine

extension BounceService {
    package func originField(of envelope: Envelope, from source: IPAddress?) -> AddedField? {
        guard let settings, let secret = settings.secrets.first, settings.covers(envelope.reversePath),
            envelope.recipients.first?.approach?.sender != nil
        else { return nil }
        var origin = MessageOrigin(acceptedAt: envelope.firstID.time)
        origin.isTransactional = envelope.mailing.isTransactional
        (origin.tenant, origin.account) = (envelope.tenant, envelope.origin.account)
        origin.mailing = envelope.mailing.label
        // They would show the sender that another owner's alias leads outside.
        if !envelope.changesOwner { (origin.pool, origin.source) = (envelope.pool, source?.description) }
        guard origin.account ?? origin.mailing ?? origin.pool ?? origin.source != nil else { return nil }
        return origin.text(secret: secret).map { AddedField("X-Report-Origin", $0) }
    }
}
