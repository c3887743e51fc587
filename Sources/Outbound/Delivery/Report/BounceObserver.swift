package import Bounces
package import MailValues
package import MessageFormat
package import QueueEngine
import SMTPProtocol
import Synchronization

/// Is notified of failed deliveries. It is called on the event loop, and must not wait.
package protocol BounceObserver: AnyObject, Sendable {
    /// Whether the node reads the bounces for this sender itself. Then delivery writes no report.
    func owns(_ sender: Mailbox) -> Bool
    /// A header field that identifies one recipient's message after a split for VERP.
    func field(forSplitOf envelope: Envelope, to recipient: Mailbox) -> AddedField?
    /// A header field from which a later report gets the account, the mailing, the pool and the source address.
    func originField(of envelope: Envelope, from source: IPAddress?) -> AddedField?
    /// The refusal if the recipient is on the sender's suppression list, a temporary failure, or nil.
    func suppression(of recipient: Recipient, in envelope: Envelope) -> Reply?
    /// A host has refused the recipient permanently, at a command where the reply can be about its address.
    func refused(_ recipient: Recipient, of envelope: Envelope, with reply: Reply)
    /// Called for each recipient whose failure is stored.
    func bounced(_ bounceClass: BounceClass)
}

extension Dispatcher {
    private static let suppressionAge = Duration.seconds(60)

    var knownReplies: ReplyCatalogue { state.withLock { $0.settings.replies } }

    /// Takes the suppressed recipients out of `pending`. The list may have grown while a message waited for its
    /// start time, or while a mailing was paused or slow.
    func takeSuppressed(from pending: inout [Int], of envelope: Envelope) -> [RecipientResult] {
        let isOldMailing =
            envelope.mailing != Mailing() && seams.clock.wallTime - envelope.acceptedAt > Self.suppressionAge
        guard envelope.wasSuppressed || envelope.requestedStart != nil || isOldMailing,
            let bounces = seams.bounces
        else { return [] }
        var results: [RecipientResult] = []
        for index in pending where !envelope.isArchiveCopy(index) {
            guard let reply = bounces.suppression(of: envelope.recipients[index], in: envelope) else {
                continue
            }
            results.append(
                RecipientResult(index: index, kind: reply.isTransient ? .deferred : .bounced, reply: reply))
        }
        let taken = Set(results.map(\.index))
        pending.removeAll { taken.contains($0) }
        return results
    }

    /// The content for one transaction.
    func content(
        _ content: any ContentSource, of envelope: Envelope, for transaction: inout OutboundTransaction,
        to index: Int, from source: IPAddress? = nil
    ) -> any ContentSource {
        if envelope.isArchiveCopy(index) {
            // A message that an earlier release has stored leaves unchanged.
            guard
                !envelope.archivedRecipients.isEmpty
                    || envelope.recipients.contains(where: { $0.approach != nil })
            else { return content }
            let copy = ArchiveContent(content, of: envelope)
            transaction.sizeOctets += copy.fields.count
            return copy
        }
        var fields = seams.bounces?.originField(of: envelope, from: source)?.octets ?? []
        if envelope.verp != nil, envelope.recipients.count > 1,
            !envelope.recipients[index].isHiddenFromSender,
            let field = seams.bounces?.field(forSplitOf: envelope, to: envelope.recipients[index].mailbox)
        {
            fields += field.octets
        }
        guard !fields.isEmpty else { return content }
        transaction.sizeOctets += fields.count
        return PrefixedContent(fields, content)
    }

    func reportRefusals(
        in outcome: TransactionOutcome, _ reading: OutcomeReading, of envelope: Envelope, batch: [Int]
    ) {
        // The sender has not chosen the archive's address, so its refusal must not count against the sender.
        for result in reading.results where result.kind == .bounced && !envelope.isArchiveCopy(result.index) {
            guard let place = batch.firstIndex(of: result.index),
                case .refused(_, let command) = outcome.recipients[place]
            else { continue }
            let (verb, replies) = (command.uppercased().prefix(4), knownReplies)
            guard
                verb == "RCPT"
                    || verb != "MAIL" && batch.count == 1 && replies.countsAfterData(result.reply)
            else { continue }
            let recipient = envelope.recipients[result.index]
            // Nor has it chosen the target of another owner's alias.
            if !recipient.isHiddenFromSender, replies.bounceClass(of: result.reply).isDeadAddress {
                seams.recipientRefused?(recipient.mailbox, envelope)
            }
            seams.bounces?.refused(recipient, of: envelope, with: result.reply)
        }
    }
}

private final class PrefixedContent: ContentSource {
    private let prefix: [UInt8]
    private let rest: any ContentSource
    private let hasBegun = Atomic(false)

    init(_ prefix: [UInt8], _ rest: any ContentSource) {
        self.prefix = prefix
        self.rest = rest
    }

    var whole: [[UInt8]]? { rest.whole.map { [prefix] + $0 } }

    func next() async throws -> [[UInt8]] {
        let pieces = try await rest.next()
        return hasBegun.exchange(true, ordering: .relaxed) ? pieces : [prefix] + pieces
    }

    func rewind() {
        hasBegun.store(false, ordering: .relaxed)
        rest.rewind()
    }
}
