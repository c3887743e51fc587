import AdminProtocol
import ClusterInterface
import CustomerObjects
import Delivery
import FilterValues
import MailValues
import NodeConfiguration
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Synchronization

/// One member sends the digests for the whole cluster, and publishes when it did. All members watch that time.
extension QuarantineService {
    struct DigestState {
        /// Nil if nobody gets a digest.
        var enabledAt: Timestamp?
        /// Why the last run on this node failed.
        var failure: String?
        /// Members whose messages are missing from the last run.
        var unanswered: Set<String> = []
        /// Some digests of the last run, until it is clear whether the next hop accepts them.
        var samples: [QueueID] = []
        /// One of the samples, if all of them bounced.
        var bounced: QueueID?
    }

    /// `chappe status` reports a digest that is later than this.
    static let digestDelayLongest = Duration.seconds(900)
    /// These bound the memory and the time of one run. The rest follows in the next.
    private static let linesPerRun = 200_000
    private static let pagesPerRun = 10_000
    /// Their marks fit into one call.
    private static let digestsPerCommit = 5
    private static let samplesMost = 20
    private static let task = "digest"

    var digestProblems: [NodeStatus.Problem] {
        let digest = state.withLock { $0.digest }
        guard let due = digestDue else { return [] }
        // With the default sender, most sites never send a digest, and members of release 0.3.0 send none.
        let hasFailed =
            digest.bounced != nil || digest.failure != nil && !local.dispatcher.quarantined.isEmpty
        guard hasReplyAddress.load(ordering: .acquiring) || hasFailed else { return [] }
        var problems: [NodeStatus.Problem] = []
        if local.clock() - due > Self.digestDelayLongest {
            let sender = cluster.member(responsibleFor: Self.task).name
            problems.append(
                .init(
                    .degraded, "the quarantine digest has been due since \(Moment(due))",
                    advice: digest.failure
                        ?? "run `chappe status` on \(sender), which sends it, and check its `filter.quarantine`"
                ))
        }
        if let id = digest.bounced {
            problems.append(
                .init(.degraded, "the last quarantine digests bounced", advice: "`chappe explain \(id)`"))
        }
        if !digest.unanswered.isEmpty {
            let names = digest.unanswered.sorted().joined(separator: ", ")
            problems.append(
                .init(
                    .ok, "\(names) did not answer for the last quarantine digest",
                    advice: "the next digest lists what was left out"))
        }
        return problems
    }

    func sendDigestsIfDue() async {
        let (settings, now) = (local.settings.digest, local.clock())
        // The clock may have been ahead at the start.
        state.withLock { $0.digest.enabledAt = $0.digest.enabledAt.map { min($0, now) } }
        checkSamples()
        guard let sender = settings.from, let due = digestDue, due <= now, local.dispatcher.isRebuilt else {
            return
        }
        state.withLock { $0.digest = DigestState(enabledAt: $0.digest.enabledAt) }
        guard cluster.member(responsibleFor: Self.task).id == cluster.ownMember.id else { return }
        do {
            if let obstacle = obstacle ?? local.store.intakeRefusal?.description {
                throw CallFailure(obstacle)
            }
            let templates = try DigestLanguage.allCases.reduce(into: [:]) {
                $0[$1] = try DigestTemplate($1, folder: settings.templates)
            }
            if settings.link != nil { await links.prepare() }
            for batch in try await collect(for: DigestAudience(settings, customers)).batches(
                of: Self.digestsPerCommit)
            {
                try Task.checkCancellation()
                try await send(batch, from: sender, templates)
            }
            cluster.publish(
                Array(Moment(now).description.utf8), key: Array(Self.task.utf8), in: .digests,
                lifetime: DigestMark.lifetime)
        } catch {
            state.withLock { $0.digest.failure = "\(error)" }
        }
    }

    /// The first scheduled time after the last run of any member.
    private var digestDue: Timestamp? {
        guard let enabledAt = state.withLock({ $0.digest.enabledAt }) else { return nil }
        let runs = cluster.values(key: Array(Self.task.utf8), in: .digests)
            .compactMap { Moment(String(decoding: $0.octets, as: UTF8.self))?.timestamp }
        // A member with a wrong clock must not stop the digests.
        let latest = local.clock() + Self.digestDelayLongest
        let last = state.withLock { state in
            state.lastDigestRun = (runs + (state.lastDigestRun.map { [$0] } ?? [])).filter { $0 < latest }
                .max()
            return state.lastDigestRun
        }
        guard let last else {
            return enabledAt
        }
        let settings = local.settings.digest
        let (offset, interval) = (Int64(settings.hour) * 3_600_000, settings.interval.wholeMilliseconds)
        return max(
            enabledAt,
            Timestamp(milliseconds: ((last.milliseconds - offset) / interval + 1) * interval + offset))
    }

    private func collect(for audience: DigestAudience) async throws -> [Digest] {
        var digests: [String: Digest] = [:]
        var cursor: String?
        var lines = 0
        var forwarded: [String: Int] = [:]
        for _ in 0..<Self.pagesPerRun {
            let page = await page(QuarantineFilter(isNewForDigest: true), cursor: cursor)
            try Task.checkCancellation()
            note(page.unanswered)
            for entry in page.entries {
                let forwards = Set(entry.forwards ?? [])
                for address in Set(entry.recipients) {
                    guard let mailbox = audience.mailbox(address, of: entry) else { continue }
                    let isForwarded = forwards.contains(address)
                    guard isForwarded || !isOfFormerOwner(entry, mailbox) else { continue }
                    let key = address.lowercased() + (isForwarded ? "\n\(entry.tenant ?? "")" : "")
                    if digests[key] == nil {
                        if isForwarded, !mayForwardDigest(of: entry.tenant, &forwarded) { continue }
                        digests[key] = Digest(
                            to: mailbox, forward: isForwarded ? audience.path(to: address, entry) : nil,
                            language: audience.language(of: address, entry))
                    }
                    if digests[key]?.count != Digest.entriesMost { lines += 1 }
                    digests[key]?.add(entry, address: address)
                }
            }
            cursor = page.next
            if cursor == nil || lines >= Self.linesPerRun { break }
        }
        return Array(digests.values)
    }

    /// A digest waits for a later run while the tenant could not forward the messages either.
    private func mayForwardDigest(of tenant: String?, _ counts: inout [String: Int]) -> Bool {
        guard let tenant else { return true }
        defer { counts[tenant, default: 0] += 1 }
        return customers.refusal(ofTenant: tenant, pending: counts[tenant] ?? 0) == nil
    }

    /// A member of release 0.3.0 also lists the mail of a domain's former owner.
    private func isOfFormerOwner(_ entry: QuarantineEntry, _ recipient: Mailbox) -> Bool {
        guard !customers.hasMovedWithMail(recipient.domain, from: entry.tenant) else { return false }
        let time = QueueID(entry.id)?.time ?? entry.receivedAt.timestamp
        return customers.wasAdded(recipient.domain, after: time, forOtherThan: entry.tenant)
            || customers.hasNewerTenant(recipient.domain, than: time)
    }

    /// Stores the digests before the marks. After a crash in between, messages are listed twice rather than never.
    private func send(
        _ digests: [Digest], from sender: Mailbox, _ templates: [DigestLanguage: DigestTemplate]
    ) async throws(StoreError) {
        let (now, settings) = (local.clock(), local.settings.digest)
        let ids = digests.map { _ in local.nextID(now) }
        let changes = zip(ids, digests).flatMap { id, digest -> [QueueChange] in
            guard let template = templates[digest.language ?? settings.language] else { return [] }
            // A browser does not send the part after the #, so no proxy logs the token.
            let link = settings.link.map {
                // The target of a forward gets only these messages, and no page with entries of its own.
                "\($0)/digest#\(digest.token)"
                    + (digest.isForwarded ? "" : ".\(links.token(for: digest.recipient) ?? "")")
            }
            let octets = digest.octets(from: sender, link: link, template, now: now)
            var envelope = Envelope(
                id: id, acceptedAt: now, reversePath: .null,
                recipients: [Recipient(mailbox: digest.recipient, notify: .never)], sizeOctets: octets.count,
                origin: Envelope.Origin(listener: "quarantine"))
            if let path = digest.forward { envelope.recipients = [Recipient(path, notify: .never)] }
            let domain = digest.recipient.domain
            envelope.labels = customers.owner(of: domain).flatMap { Envelope.Labels(owners: [domain: $0]) }
            envelope.smtpUTF8 = !digest.recipient.isASCII
            envelope.hasEightBit = envelope.smtpUTF8
            let signed = local.dispatcher.signed(NewMessage(envelope: envelope, content: [octets]))
            return local.acceptance(of: signed.envelope, Array(signed.content.joined()))
        }
        try await local.store.commit(changes)
        note(await callAll(.mark(lines: digests.flatMap { $0.lines(now: now) })) { (_: Bool, _) in })
        local.announce(changes)
        let samples = zip(ids, digests).compactMap { $1.isForwarded ? nil : $0 }
        state.withLock { $0.digest.samples = ($0.digest.samples + samples).suffix(Self.samplesMost) }
    }

    private func note(_ failures: [MemberFailure]) {
        state.withLock { $0.digest.unanswered.formUnion(failures.map(\.node)) }
    }

    /// A digest has no envelope sender, so nobody else would notice that the next hop refuses them all.
    private func checkSamples() {
        let samples = state.withLock { $0.digest.samples }
        guard !samples.isEmpty, samples.allSatisfy({ (try? local.store.envelope($0)) == nil }) else { return }
        let allBounced = samples.allSatisfy { id in
            ((try? local.store.ledger(id)) ?? []).contains { $0.line.contains(#""kind":"bounce""#.utf8) }
        }
        state.withLock { ($0.digest.samples, $0.digest.bounced) = ([], allBounced ? samples[0] : nil) }
    }
}
