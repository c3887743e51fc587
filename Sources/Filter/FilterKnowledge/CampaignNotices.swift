import ClusterInterface
import Delivery
import FilterValues
import Intake
package import MailValues
import QueueEngine

/// Tells the postmaster which messages this node holds for campaigns. After a restart it names them all again.
package struct CampaignNotices: Sendable {
    package static let checkInterval = Duration.seconds(30)
    /// Of each campaign, in one notice.
    static let messagesShown = 20
    static let campaignsShown = 20

    private let watch: CampaignWatch
    private let ids: QueueIDSource
    /// The held messages that a notice has counted.
    private var told: Set<QueueID> = []
    private var lastSent: Timestamp?

    package init(_ watch: CampaignWatch) {
        var random = SystemRandomNumberGenerator()
        (self.watch, ids) = (watch, QueueIDSource(using: &random))
    }

    /// Sends one notice if more mail was held since the last one. Reads the store on the caller's thread.
    package mutating func sendIfDue(
        to postmaster: Mailbox, every interval: Duration, now: Timestamp
    ) async throws {
        if let lastSent, lastSent <= now, now - lastSent < interval { return }
        let dispatcher = watch.dispatcher
        let bearers = Set(
            watch.knowledge.campaigns(withUnreported: true).flatMap { dispatcher.bearers(of: $0.fingerprint) }
        )
        told.formIntersection(bearers)
        let held = try dispatcher.list(.ids(Array(bearers.subtracting(told))), limit: .max) {
            $0.envelope.campaignHold != nil
        }.map(\.envelope)
        guard !held.isEmpty else { return }
        let node = watch.cluster.ownMember.name
        try await dispatcher.sendNotice(
            to: postmaster,
            subject:
                "\(node) holds \(held.count.counted("message")) as part of a campaign",
            lines: Self.lines(held), id: ids.next(at: now))
        told.formUnion(held.map(\.id))
        lastSent = now
    }

    private static func lines(_ held: [Envelope]) -> [String] {
        let campaigns = Dictionary(grouping: held) { $0.campaignHold?.campaign?.description ?? "" }
        var lines = [
            "These messages look like a spam campaign. They are delivered when the campaign",
            "ends, unless you drop them.",
        ]
        for (name, envelopes) in campaigns.sorted(by: { $0.key < $1.key }).prefix(campaignsShown) {
            lines += ["", "\(name): \(envelopes.count) more held"]
            // Good mail that is held by mistake usually comes from a sender that has sent little.
            let bySender = Dictionary(grouping: envelopes, by: \.reversePath.description)
            let rarest = bySender.sorted { ($0.value.count, $0.key) < ($1.value.count, $1.key) }.flatMap(
                \.value)
            for envelope in rarest.prefix(messagesShown) {
                let recipient = envelope.recipients.first?.mailbox.description ?? ""
                lines.append("  \(envelope.id)  from <\(envelope.reversePath)> to <\(recipient)>")
            }
        }
        return lines + [
            "", "To list all of them:       chappe queue ls --state held",
            "To see why one is held:    chappe explain ID",
            "If one message is good:    chappe queue release ID",
            "If the campaign is good:   chappe campaign revoke FINGERPRINT",
            "If it is spam:             chappe campaign drop FINGERPRINT --reason TEXT",
        ]
    }
}
