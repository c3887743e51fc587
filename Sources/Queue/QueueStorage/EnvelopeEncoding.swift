import MailValues
import QueueEngine
import SMTPProtocol

extension WireWriter {
    static func octets(of envelope: borrowing Envelope, epoch: UInt64) -> [UInt8] {
        let wire = WireWriter(capacity: 512)
        wire.envelope(envelope, epoch: epoch, withRecipients: true)
        return [UInt8](wire.octets)
    }

    /// The stored form of an envelope, its version first (`StoredEnvelope` in `Proto/queue.proto`).
    ///
    /// An amendment leaves the recipients out.
    func envelope(_ envelope: borrowing Envelope, epoch: UInt64, withRecipients: Bool) {
        octet(StoredValue.version)
        time(1, envelope.acceptedAt)
        if case .mailbox(let sender) = envelope.reversePath { mailbox(2, sender) }
        if withRecipients {
            for recipient in envelope.recipients { self.recipient(recipient) }
        }
        number(4, UInt64(envelope.sizeOctets))
        number(5, UInt64(envelope.chunkCount))
        let hasHead = envelope.head.sizeOctets > 0
        if !hasHead, !envelope.digest.isEmpty { envelope.digest.withUnsafeBytes { bytes(6, $0) } }
        if let body = envelope.body { number(7, UInt64(body.rawValue) + 1) }
        flag(8, envelope.smtpUTF8)
        flag(9, envelope.hasEightBit)
        flag(10, envelope.repairedLineEnds)
        if let dsnReturn = envelope.dsnReturn { number(11, UInt64(dsnReturn.rawValue) + 1) }
        if let id = envelope.dsnEnvelopeID { present(12, id) }
        text(13, envelope.origin.listener)
        if let client = envelope.origin.client { address(14, client) }
        if let account = envelope.origin.account { present(15, account) }
        // sint32: the sign goes into the lowest bit.
        let priority = Int32(envelope.priority)
        number(16, UInt64(UInt32(bitPattern: priority << 1 ^ priority >> 31)))
        if let hold = envelope.heldForEverybody { nested(17) { self.hold(hold) } }
        time(18, envelope.notBefore)
        time(19, envelope.deadline)
        time(20, envelope.delayNotifiedAt)
        number(21, epoch)
        if let offered = envelope.offered { nested(22) { handover(offered, hold: envelope.holdSummary) } }
        if let adopted = envelope.adopted { nested(23) { handover(adopted, hold: nil) } }
        for fingerprint in envelope.fingerprints {
            nested(24) {
                octet(fingerprint.kind.rawValue)
                fingerprint.digest.withUnsafeBytes(append)
            }
        }
        if envelope.holds.count > 1 {
            for hold in envelope.holds { nested(25) { self.hold(hold) } }
        }
        number(26, UInt64(envelope.head.sizeOctets))
        if hasHead, !envelope.digest.isEmpty { envelope.digest.withUnsafeBytes { bytes(27, $0) } }
        if let pool = envelope.pool { text(28, pool) }
        number(29, UInt64(envelope.tls.rawValue))
        if let verp = envelope.verp { text(30, verp.description) }
        if let record = envelope.quarantineOnFailure { text(39, record.stored) }
        if let route = envelope.route { text(40, route) }
        for address in envelope.archive { mailbox(41, address) }
        if let labels = envelope.labels { text(42, labels.stored) }
        owner(43, envelope.keptBy)
        for address in envelope.archivedRecipients { mailbox(44, address) }
        if let label = envelope.mailing.label { text(45, label) }
        number(46, UInt64(Mailing.storedKinds.firstIndex(of: envelope.mailing.kind) ?? 0))
        number(47, UInt64(envelope.moveCount))
        time(48, envelope.expiry)
        if let domain = envelope.authorDomain { text(49, domain.name) }
        flag(50, envelope.wasSuppressed)
    }

    private func owner(_ field: Int, _ owner: MailOwner?) {
        if let owner { present(field, owner.tenant ?? "") }
    }

    private func path(_ approach: Recipient.Approach) {
        owner(1, approach.sender)
        for step in approach.aliases {
            nested(2) {
                mailbox(1, step.address)
                owner(2, step.owner)
            }
        }
        owner(3, approach.receiver)
    }

    private func mailbox(_ field: Int, _ mailbox: Mailbox) {
        nested(field) {
            text(1, mailbox.localPart)
            text(2, mailbox.domain.name)
        }
    }

    /// The stored form of one recipient's progress, its version first.
    func progress(_ progress: borrowing Recipient.Progress) {
        octet(StoredValue.version)
        progressFields(progress)
    }

    private func recipient(_ recipient: borrowing Recipient) {
        nested(3) {
            text(1, recipient.mailbox.localPart)
            text(2, recipient.mailbox.domain.name)
            if let notify = recipient.notify { present(3, UInt64(notify.rawValue)) }
            if let original = recipient.originalRecipient { present(4, original) }
            // New mail is the common case, and has made no progress.
            if recipient.progress != Recipient.Progress() { nested(5) { progressFields(recipient.progress) } }
            if let approach = recipient.approach { nested(6) { path(approach) } }
            number(7, UInt64(recipient.repeatedLegs))
        }
    }

    private func progressFields(_ progress: borrowing Recipient.Progress) {
        number(1, UInt64(progress.state.rawValue))
        number(2, UInt64(progress.attempts))
        time(3, progress.nextAttempt)
        if let reply = progress.lastReply {
            nested(4) {
                number(1, UInt64(reply.code))
                if let enhanced = reply.enhanced {
                    number(2, UInt64(enhanced.statusClass))
                    number(3, UInt64(enhanced.subject))
                    number(4, UInt64(enhanced.detail))
                }
                text(5, reply.text)
            }
        }
        if let host = progress.lastHost { present(5, host) }
        time(6, progress.lastAttempt)
    }

    private func handover(_ handover: Envelope.Handover, hold: Envelope.Hold?) {
        handover.node.octets.withUnsafeBytes { bytes(1, $0) }
        number(2, handover.epoch)
        if let hold { nested(3) { self.hold(hold) } }
    }

    func hold(_ hold: borrowing Envelope.Hold) {
        text(1, hold.by)
        text(2, hold.reason)
        time(3, hold.since)
    }

    private func time(_ field: Int, _ moment: Timestamp) {
        number(field, UInt64(bitPattern: moment.milliseconds))
    }

    private func time(_ field: Int, _ moment: Timestamp?) {
        if let moment { present(field, UInt64(bitPattern: moment.milliseconds)) }
    }

    private func address(_ field: Int, _ address: IPAddress) {
        switch address {
        case .v4(let bits):
            withUnsafeBytes(of: bits.bigEndian) { bytes(field, $0) }
        case .v6(let high, let low):
            withUnsafeBytes(of: (high.bigEndian, low.bigEndian)) { bytes(field, $0) }
        }
    }
}

extension Envelope {
    /// All holds as one, for release 0.1.0, which reads only one. Its owner is no campaign, so only an operator can
    /// release it there, and that operator sees every reason.
    fileprivate var holdSummary: Hold? {
        guard holds.count > 1 else { return holds.first }
        return Hold(
            by: "several", reason: holds.map { "\($0.by): \($0.reason)" }.joined(separator: "; "),
            since: holds[0].since)
    }

    /// What holds the message as a version of ours sees it that knows nothing of leaving: for such a one, what
    /// was offered to another node is held, since two nodes would attempt it otherwise. So the form of the store stays
    /// readable by the version before, and harmless in its hands.
    fileprivate var heldForEverybody: Hold? {
        guard let offered else { return holdSummary }
        return Hold(by: "leave", reason: "offered to node \(offered.node)", since: acceptedAt)
    }
}

extension Mailing {
    /// By the number in `mailing_kind`.
    static let storedKinds: [DeliveryRequest.Kind?] = [nil, .bulk, .transactional]
}
