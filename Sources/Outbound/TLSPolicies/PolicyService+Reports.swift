import DNSRecords
import MailValues
import QueueEngine
import SMTPProtocol
import Services
import StoredRecords
import Synchronization
import Telemetry
package import TransportSecurity

/// TLS reporting (RFC 8460).
extension PolicyService {
    private static let retryDelay: Int64 = 3600

    package func count(_ session: TLSSessionResult, for domain: String) {
        let now = context.clock()
        state.withLock {
            $0.tallies.count(session, for: domain, sts: $0.policies.entries[domain]?.policy, now: now)
        }
    }

    func dropUnwantedTallies() async {
        let unwanted = await each(of: state.withLock { $0.tallies.takeUnchecked() }) { tally in
            (try? await self.targets(of: tally.domain))?.isEmpty == true ? tally : nil
        }.compactMap { $0 }
        state.withLock { state in for tally in unwanted { state.tallies.drop(tally) } }
        guard !unwanted.isEmpty else { return }
        // One that began during the last round's lookups is already stored.
        try? await context.store.commit(unwanted.map { .note(key: $0.noteKey, value: nil) })
    }

    /// A crash loses the counts since the last call.
    func storeTallies() async {
        let changed = state.withLock { $0.tallies.takeUnstored() }
        guard !changed.isEmpty else { return }
        try? await context.store.commit(
            changed.map { .note(key: $0.noteKey, value: Self.tallyForm.octets(of: $0)) })
    }

    func sendReports(_ outbox: Outbox, where isMeant: (Tally) -> Bool) async -> [ReportRow] {
        // First, so that a stop during an upload does not lose the report.
        await storeTallies()
        let ids = state.withLock { $0.tallies.all }.values.filter(isMeant).map(\.report.id)
        return await each(of: ids) { id -> ReportRow? in
            guard let tally = self.state.withLock({ $0.tallies.take(id) }) else { return nil }
            return await self.send(tally, outbox)
        }.compactMap { $0 }
    }

    /// The report with the names of this node's organization.
    func row(_ tally: Tally) -> ReportRow {
        var row = ReportRow(domain: tally.domain, report: tally.report)
        let settings = state.withLock { $0.settings }
        guard let sender = settings.reportSender else { return row }
        let domain = sender.domain.aLabel ?? sender.domain
        row.report.organization = settings.organization ?? domain.name
        row.report.contact = "\(sender.localPart)@\(domain)"
        row.report.id += "@\(domain)"
        return row
    }

    private func targets(of domain: String) async throws(DNSError) -> [ReportTarget] {
        do {
            return PolicyRecord.reportTargets(in: try await resolver.txt("_smtp._tls.\(domain)").values)
        } catch {
            switch error {
            case .noSuchName, .badName: return []
            case .temporary, .bogus: throw error
            }
        }
    }

    /// A report is done as soon as one target has it (RFC 8460 §3).
    private func send(_ tally: Tally, _ outbox: Outbox) async -> ReportRow {
        var row = row(tally)
        do {
            if let sender = state.withLock({ $0.settings.reportSender }) {
                await send(&row, of: tally, from: sender, to: try await targets(of: tally.domain), outbox)
            }
        } catch {
            row.problem = "the lookup of _smtp._tls.\(tally.domain) failed: \(error)"
        }
        let now = context.clock()
        if row.sentTo.isEmpty, row.problem != nil, now < tally.givenUpAt {
            var later = tally
            later.dueAt = max(tally.dueAt, now.milliseconds / 1000 + Self.retryDelay)
            state.withLock { $0.tallies.putBack(later) }
        } else {
            try? await context.store.commit([.note(key: tally.noteKey, value: nil)])
        }
        if !row.sentTo.isEmpty || row.problem != nil {
            log(row.sentTo.isEmpty ? "report-failed" : "report", about: tally.domain) { event in
                event.add("sent_to", .list(row.sentTo))
                event.add("reason", row.problem?.printable(limit: 500))
            }
        }
        return row
    }

    private func send(
        _ row: inout ReportRow, of tally: Tally, from sender: Mailbox, to targets: [ReportTarget],
        _ outbox: Outbox
    ) async {
        guard !targets.isEmpty else { return }
        let compressed = gzip(Self.json(row.report))
        var recipients: [Mailbox] = []
        for target in targets {
            switch target {
            case .mail(let mailbox): recipients.append(mailbox)
            case .web(let url):
                if let why = await post(compressed, to: url) {
                    row.problem = "\(url): \(why)"
                } else {
                    row.sentTo.append("\(url)")
                }
            }
        }
        guard !recipients.isEmpty else { return }
        let octets = row.report.mail(
            about: tally.domain, day: tally.day, compressed: compressed, from: sender, to: recipients,
            now: context.clock())
        do {
            try await enqueue(octets, from: sender, to: recipients, replacing: tally, outbox)
            row.sentTo += recipients.map { ReportTarget.mail($0).description }
        } catch {
            row.problem = "\(error)"
        }
    }

    /// Nil for a success.
    private func post(_ octets: [UInt8], to url: WebAddress) async -> String? {
        do {
            let status = try await answer(from: url, upload: ("application/tlsrpt+gzip", octets)).status
            return (200...299).contains(status) ? nil : "the web server answers with status \(status)"
        } catch { return error.description }
    }

    private func enqueue(
        _ octets: [UInt8], from sender: Mailbox, to recipients: [Mailbox], replacing tally: Tally,
        _ outbox: Outbox
    ) async throws(StoreError) {
        let now = context.clock()
        var envelope = Envelope(
            id: outbox.nextID(now), acceptedAt: now, reversePath: .mailbox(sender),
            recipients: recipients.map { Recipient(mailbox: $0, notify: .never) }, sizeOctets: octets.count,
            origin: Envelope.Origin(listener: "tls-report"))
        // RFC 8460 §5.3: the report must also reach a host whose TLS is broken.
        (envelope.tls, envelope.deadline) = (.waived, now + Tally.retriesFor)
        let message = outbox.signed(NewMessage(envelope: envelope, content: [octets]))
        var event = Event(.reception, at: now, message: envelope.id)
        event.add("listener", envelope.origin.listener)
        event.add("from", sender.description)
        event.add("to", .list(recipients.map(\.description)))
        event.add("rcpt_to", .list(recipients.map(\.description)))
        event.add("size", .number(Int64(message.envelope.sizeOctets)))
        let line = LedgerLine(id: envelope.id, at: now, line: event.encoded())
        try await context.store.commit([
            .accept(message), .ledger(line), .note(key: tally.noteKey, value: nil),
        ])
        context.events.write(line.line)
        outbox.feed.arrived(message.envelope, content: message.content, on: nil)
    }
}
