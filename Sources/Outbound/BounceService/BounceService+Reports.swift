import AdminProtocol
import Bounces
import ClusterSharing
import FoundationEssentials
package import Intake
package import MailValues
import QueueEngine
import Services
import SourceAddresses
import Telemetry

/// Mail for the report addresses. The node stores what a report means before it answers, and discards the message.
extension BounceService {
    /// Limits the events that a stranger can cause with one message.
    static let unverifiedEventsMost = 5
    private static let notAReport = Reply(
        550, EnhancedStatus(5, 7, 1), "This address accepts only bounces and feedback reports")

    package var name: String { "the bounce reader" }

    package func owns(_ recipient: Mailbox) -> Bool { settings?.isReportAddress(recipient) ?? false }

    package func judge(_ message: ReceivedMessage) async -> Judgement {
        var judgement = Judgement()
        judgement.groups = [RecipientGroup(recipients: [0], .discard(reason: "processed as a report"))]
        do throws(StoreError) {
            var octets: [UInt8] = []
            for index in 0..<message.original.pieceCount where octets.count < IncomingReport.octetsMost {
                octets += try message.original.piece(index)
            }
            if try await !read(octets, hasSender: message.reversePath != .null, id: message.id) {
                judgement.refusal = Self.notAReport
            }
        } catch { judgement.refusal = error.reply }
        return judgement
    }

    /// Returns false if the message is not a report.
    func read(_ octets: [UInt8], hasSender: Bool, id: QueueID) async throws(StoreError) -> Bool {
        let (now, settings) = (context.clock(), settings ?? BounceSettings())
        guard
            let report = IncomingReport(
                octets, hasSender: hasSender, secrets: settings.secrets, replies: settings.replies, now: now)
        else { return false }
        var isAdded = false
        let reception = await reception(of: report.proof?.message)
        let wasTransactional =
            reception?.fields["mailing_kind"] == .text("transactional")
            || report.origin?.isTransactional == true
        if let (reason, note) = report.suppression, let proof = report.proof, !proof.hidesTargets,
            let recipient = proof.recipient.flatMap(Self.mailbox),
            let entry = entry(
                for: recipient, reason, note: note, message: proof.message, tenant: proof.tenant,
                wasTransactional: wasTransactional)
        {
            isAdded = try await suppress([entry]) > 0
        }
        passOn(report, reception)
        let lines = events(about: report, reception, now: now).map {
            var event = $0
            event.add("verified", .flag(report.proof != nil))
            if report.proof?.recipient != nil, report.provenFailure != nil || event.kind == .feedback {
                event.add("recipient_verified", .flag(true))
            }
            event.add("suppressed", .flag(isAdded))
            if report.proof?.hidesTargets != true {
                event.add("reporter", report.reporter?.printable(limit: 200))
            }
            event.add("report", id.description)
            if let proof = report.proof { describe(proof, report.origin, reception, in: &event) }
            return event.encoded()
        }
        if let proof = report.proof, !lines.isEmpty {
            try await context.store.commit(
                lines.map { .ledger(LedgerLine(id: proof.message, at: now, line: $0)) })
        }
        for line in lines { context.events.write(line) }
        count(report)
        return true
    }

    /// A report may return only the id, and the history may be gone, so either can stand in for the other.
    private func describe(
        _ proof: FeedbackID, _ origin: MessageOrigin?, _ reception: EventRecord?, in event: inout Event
    ) {
        func received(_ name: String) -> String? { reception?.fields[name]?.description }
        event.add("tenant", proof.tenant)
        event.add("account", received("account") ?? origin?.account)
        event.add("mailing", received("mailing") ?? origin?.mailing)
        event.add("message_id", received("message_id"))
        event.add("metadata", received("metadata"))
        event.add("source_pool", (origin == nil ? received("pool") : origin?.pool) ?? SourcePools.defaultName)
        event.add("source", origin?.source)
    }

    private func passOn(_ report: IncomingReport, _ reception: EventRecord?) {
        guard let (reason, _) = report.suppression, let proof = report.proof, !proof.hidesTargets,
            let recipient = proof.recipient.flatMap(Self.mailbox)
        else { return }
        let senders = ["from", "header_from"].compactMap { reception?.fields[$0]?.description }
            .map { String($0.split(separator: "<").last?.prefix { $0 != ">" } ?? "") }
        objected(
            Objection(
                recipient: recipient, senders: senders, tenant: proof.tenant,
                isComplaint: reason == .complaint))
    }

    /// The first event of the message, from the member that still has its history.
    private func reception(of message: QueueID?) async -> EventRecord? {
        guard let message else { return nil }
        func reception(in lines: [[UInt8]]) -> EventRecord? {
            lines.first { EventLine.kind(of: $0) == .reception }
                .flatMap { try? JSONDecoder().decode(EventRecord.self, from: Data($0)) }
        }
        if let own = reception(in: ((try? context.store.ledger(message)) ?? []).map(\.line)) { return own }
        let others = await context.cluster.records(about: message.description, skipping: [])
        return reception(in: others?.answers.values.flatMap(\.lines).map { Array($0.utf8) } ?? [])
    }

    private static func mailbox(_ address: String) -> Mailbox? {
        guard let at = address.lastIndex(of: "@") else { return nil }
        return Mailbox(localPart: String(address[..<at]), domain: Domain(address[at...].dropFirst()))
    }

    private func failures(of report: IncomingReport) -> [IncomingReport.Failure] {
        guard case .bounce(let failures) = report.kind else { return [] }
        if let proven = report.provenFailure { return [proven] }
        return report.proof == nil ? Array(failures.prefix(Self.unverifiedEventsMost)) : failures
    }

    private func events(about report: IncomingReport, _ reception: EventRecord?, now: Timestamp) -> [Event] {
        let hidesTargets = report.proof?.hidesTargets == true
        func knownToSender(_ address: String?) -> String? {
            guard case .list(let shown) = reception?.fields["rcpt_to"] else { return nil }
            return shown.first { $0.lowercased() == address?.lowercased() }
        }
        func event(_ kind: EventKind, to named: String?) -> Event {
            let recipient = hidesTargets ? report.proof?.recipient ?? knownToSender(named) : named
            var event = Event(kind, at: now, message: report.proof?.message)
            event.add("to", recipient)
            event.add("rcpt_to", .list(recipient.map { [$0] } ?? []))
            return event
        }
        if case .feedback(let type, let recipient) = report.kind {
            var event = event(.feedback, to: report.proof?.recipient ?? recipient)
            event.add("feedback_type", type)
            return [event]
        }
        let proven = report.provenFailure == nil ? nil : report.proof?.recipient
        return failures(of: report).map { failure in
            var event = event(.asyncBounce, to: proven ?? failure.addresses.first)
            event.add("class", failure.bounceClass.rawValue)
            event.add("status", failure.status?.description)
            if !hidesTargets { event.add("reply", failure.diagnostic) }
            return event
        }
    }

    private func count(_ report: IncomingReport) {
        switch report.kind {
        case .notice: reports[.notice].increment()
        case _ where report.proof == nil: reports[.unverified].increment()
        case .feedback: reports[.feedback].increment()
        case .bounce:
            reports[.bounce].increment()
            for failure in failures(of: report) { lateBounces[failure.bounceClass].increment() }
        }
    }
}
