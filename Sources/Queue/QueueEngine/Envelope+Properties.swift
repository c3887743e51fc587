package import MailValues
package import SMTPProtocol

/// `Fields` documents these properties. A collection has `_modify`, so that it changes in place.
extension Envelope {
    package var id: QueueID {
        get { shared.value.id }
        set { shared.value.id = newValue }
    }
    package var acceptedAt: Timestamp {
        get { shared.value.acceptedAt }
        set { shared.value.acceptedAt = newValue }
    }
    package var reversePath: ReversePath {
        get { shared.value.reversePath }
        set { shared.value.reversePath = newValue }
    }
    package var recipients: [Recipient] {
        get { shared.value.recipients }
        _modify { yield &shared.value.recipients }
    }
    package var sizeOctets: Int {
        get { shared.value.sizeOctets }
        set { shared.value.sizeOctets = newValue }
    }
    package var head: Head {
        get { shared.value.head }
        set { shared.value.head = newValue }
    }
    package var chunkCount: UInt32 {
        get { shared.value.chunkCount }
        set { shared.value.chunkCount = newValue }
    }
    package var digest: [UInt8] {
        get { shared.value.digest }
        _modify { yield &shared.value.digest }
    }
    package var body: MailCommand.Body? {
        get { shared.value.body }
        set { shared.value.body = newValue }
    }
    package var smtpUTF8: Bool {
        get { shared.value.smtpUTF8 }
        set { shared.value.smtpUTF8 = newValue }
    }
    package var hasEightBit: Bool {
        get { shared.value.hasEightBit }
        set { shared.value.hasEightBit = newValue }
    }
    package var repairedLineEnds: Bool {
        get { shared.value.repairedLineEnds }
        set { shared.value.repairedLineEnds = newValue }
    }
    package var dsnReturn: MailCommand.Return? {
        get { shared.value.dsnReturn }
        set { shared.value.dsnReturn = newValue }
    }
    package var dsnEnvelopeID: String? {
        get { shared.value.dsnEnvelopeID }
        set { shared.value.dsnEnvelopeID = newValue }
    }
    package var origin: Origin {
        get { shared.value.origin }
        set { shared.value.origin = newValue }
    }
    package var pool: String? {
        get { shared.value.pool }
        set { shared.value.pool = newValue }
    }
    package var route: String? {
        get { shared.value.route }
        set { shared.value.route = newValue }
    }
    package var archive: [Mailbox] {
        get { shared.value.archive }
        _modify { yield &shared.value.archive }
    }
    package var archivedRecipients: [Mailbox] {
        get { shared.value.archivedRecipients }
        _modify { yield &shared.value.archivedRecipients }
    }
    package var labels: Labels? {
        get { shared.value.labels }
        set { shared.value.labels = newValue }
    }
    package var keptBy: MailOwner? {
        get { shared.value.keptBy }
        set { shared.value.keptBy = newValue }
    }
    package var mailing: Mailing {
        get { shared.value.mailing }
        set { shared.value.mailing = newValue }
    }
    package var authorDomain: Domain? {
        get { shared.value.authorDomain }
        set { shared.value.authorDomain = newValue }
    }
    package var wasSuppressed: Bool {
        get { shared.value.wasSuppressed }
        set { shared.value.wasSuppressed = newValue }
    }
    package var moveCount: UInt8 {
        get { shared.value.moveCount }
        set { shared.value.moveCount = newValue }
    }
    package var tls: TLSRequirement {
        get { shared.value.tls }
        set { shared.value.tls = newValue }
    }
    package var verp: VERPDelimiters? {
        get { shared.value.verp }
        set { shared.value.verp = newValue }
    }
    package var quarantineOnFailure: QuarantineRecord? {
        get { shared.value.quarantineOnFailure }
        set { shared.value.quarantineOnFailure = newValue }
    }
    package var priority: Int8 {
        get { shared.value.priority }
        set { shared.value.priority = newValue }
    }
    package var holds: [Hold] {
        get { shared.value.holds }
        _modify { yield &shared.value.holds }
    }
    package var notBefore: Timestamp? {
        get { shared.value.notBefore }
        set { shared.value.notBefore = newValue }
    }
    package var deadline: Timestamp? {
        get { shared.value.deadline }
        set { shared.value.deadline = newValue }
    }
    package var expiry: Timestamp? {
        get { shared.value.expiry }
        set { shared.value.expiry = newValue }
    }
    package var delayNotifiedAt: Timestamp? {
        get { shared.value.delayNotifiedAt }
        set { shared.value.delayNotifiedAt = newValue }
    }
    package var fingerprints: [Fingerprint] {
        get { shared.value.fingerprints }
        _modify { yield &shared.value.fingerprints }
    }
    package var offered: Handover? {
        get { shared.value.offered }
        set { shared.value.offered = newValue }
    }
    package var adopted: Handover? {
        get { shared.value.adopted }
        set { shared.value.adopted = newValue }
    }
}
