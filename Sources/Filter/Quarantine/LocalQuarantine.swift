import AdminProtocol
package import CustomerObjects
package import Delivery
package import FilterValues
import FoundationEssentials
package import MailValues
import MessageAnalysis
import NodeConfiguration
package import QueueEngine
package import Services
import Synchronization
import Telemetry

/// The quarantined messages in this node's store. Its methods read the disk on the caller's thread.
package final class LocalQuarantine: Sendable {
    /// A page ends after this many octets of JSON, and an entry lists at most as many octets of recipients. Both
    /// together fit into one call.
    static let pageOctets = 128 * 1024
    /// Envelopes read for one page, so that a search for something rare does not time out.
    static let readsPerPage = 10_000

    /// Pieces of a released message that are read for `teach`.
    static let piecesTaughtMost: UInt32 = 40

    package typealias Teacher =
        @Sendable (QuarantineRecord, _ content: [UInt8]?, _ by: String, _ tenant: String?) -> Void

    let context: ServiceContext
    var store: any QueueStore { context.store }
    let dispatcher: Dispatcher
    let customers: CustomerDirectory
    let clock: @Sendable () -> Timestamp
    let expiry: @Sendable () -> ExpiryClock
    let nextID: @Sendable (Timestamp) -> QueueID
    /// Returns the viruses and the failed scans that stand against a release.
    let rescan: @Sendable (Envelope) async -> CheckResult
    /// Is called after the release of a message that the filter took for spam.
    let falsePositive: @Sendable (_ score: Double) -> Void
    /// Is called for the same messages. The content is nil for a very large one.
    let teach: Teacher
    let ownership = Mutex<(any MailOwnership)?>(nil)
    /// The digest tokens of the messages read so far. With them, a reply with a made-up token reads nothing.
    let tokens = Mutex<[QueueID: [String]]>([:])
    let spamReleases = SpamReleases()
    private let current = Mutex(QuarantineConfiguration())

    package init(
        _ context: ServiceContext, dispatcher: Dispatcher, customers: CustomerDirectory,
        clock: any DeliveryClock,
        nextID: @escaping @Sendable (Timestamp) -> QueueID,
        rescan: @escaping @Sendable (Envelope) async -> CheckResult,
        falsePositive: @escaping @Sendable (_ score: Double) -> Void = { _ in },
        teach: @escaping Teacher = { _, _, _, _ in }
    ) {
        (self.context, self.dispatcher, self.customers) = (context, dispatcher, customers)
        self.clock = { clock.wallTime }
        expiry = { clock.expiry }
        self.nextID = nextID
        self.rescan = rescan
        self.falsePositive = falsePositive
        self.teach = teach
    }

    var settings: QuarantineConfiguration {
        get { current.withLock { $0 } }
        set { current.withLock { $0 = newValue } }
    }

    func page(_ filter: QuarantineFilter, below cursor: QueueID?, limit: Int) throws -> QuarantinePage {
        var ids = dispatcher.quarantined.keys.filter { id in
            (cursor.map { id < $0 } ?? true) && filter.matches(id)
        }
        if let token = filter.reply?.token {
            let known = tokens.withLock { $0 }
            ids.removeAll { known[$0]?.contains(token) == false }
        }
        var page = QuarantinePage()
        var octets = 0
        for (count, id) in zip(1..., ids.sorted(by: >)) {
            if let envelope = try envelope(id), let entry = entry(of: envelope, filter) {
                page.entries.append(entry)
                octets += try JSONEncoder().encode(entry).count
            }
            if page.entries.count >= limit || octets >= Self.pageOctets || count >= Self.readsPerPage {
                page.next = count < ids.count ? id.description : nil
                break
            }
        }
        return page
    }

    /// Empty after the last piece. Reading the start of a message is recorded.
    func piece(of id: QueueID, number: UInt32, recordingReader reader: String?) throws -> [UInt8] {
        guard let envelope = try envelope(id) else {
            throw AdminProblem(.notFound, "\(id) is not in quarantine")
        }
        if let reader {
            var event = Event(.admin, at: clock(), message: id)
            event.add("action", "raw")
            event.add("by", reader.printable(limit: Order.textLongest))
            context.events.write(event.encoded())
        }
        return number < max(1, envelope.chunkCount) ? try store.requiredPiece(id, number: number) : []
    }

    /// Nil unless the message is in quarantine. A damaged one is left out; the store reports it in `chappe status`.
    func envelope(_ id: QueueID) throws(StoreError) -> Envelope? {
        do {
            guard let envelope = try store.envelope(id), envelope.isQuarantined else { return nil }
            tokens.withLock {
                $0[id] = $0[id] ?? envelope.recipients.compactMap { $0.progress.digestMark?.token }
            }
            return envelope
        } catch {
            guard error.isDamage else { throw error }
            return nil
        }
    }

    private func entry(
        of stored: Envelope, _ filter: QuarantineFilter
    ) -> QuarantineEntry? {
        guard let record = stored.quarantine, let envelope = view(of: stored, for: filter) else { return nil }
        var (recipients, forwards, aliases) = ([String](), [String](), [String: [String]]())
        var seen: Set<String> = []
        var octets = 0
        for index in filter.recipients(of: envelope, record, now: clock()) where octets < Self.pageOctets {
            let recipient = envelope.recipients[index]
            // The next owner of a domain must not see the senders and subjects of the earlier mail.
            if filter.isForRecipients, hasNewOwner(recipient, since: envelope) { continue }
            var names = filter.addresses(of: recipient, in: envelope).map(\.description)
            guard let address = names.popLast(), seen.insert(address).inserted else { continue }
            recipients.append(address)
            octets += address.utf8.count
            guard !names.isEmpty else { continue }
            aliases[address] = names
            let leavesTenant =
                envelope.keeper != .provider && envelope.path(of: recipient).receiver != envelope.keeper
            if record.forward != nil || leavesTenant { forwards.append(address) }
            octets += names.reduce(2 * address.utf8.count) { $0 + $1.utf8.count }
        }
        guard !recipients.isEmpty else { return nil }
        return QuarantineEntry(
            id: envelope.id.description, receivedAt: Moment(envelope.acceptedAt),
            expires: Moment(expiry().corrected(envelope.id.time) + settings.retention),
            client: envelope.origin.client?.description,
            sender: envelope.reversePath.description, recipients: recipients, author: record.author,
            subject: record.subject, sizeOctets: envelope.sizeOctets, score: record.score,
            reason: record.reason,
            findings: record.findings, isAdministratorOnly: record.isAdministratorOnly,
            tenant: envelope.keeper.tenant, aliases: aliases.isEmpty ? nil : aliases,
            forwards: forwards.isEmpty ? nil : forwards,
            isStoppedForward: record.forward == .stopped ? true : nil,
            heldBy: envelope.holds.first(where: \.isByRecovery)?.by)
    }
}
