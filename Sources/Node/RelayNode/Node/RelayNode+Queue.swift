package import AdminProtocol
import Campaigns
import ClusterInterface
import ClusterNode
import ClusterSharing
import ClusterViews
import Delivery
import FilterKnowledge
import HostSystem
package import MailValues
import MessageFormat
import QueueCopies
import QueueEngine
import QueueStorage
import Telemetry

extension RelayNode {
    package func queuePage(
        _ filter: QueueFilter, limit: Int, cursor: String?
    ) async throws(AdminProblem) -> QueuePage {
        let now = WallClock.now()
        // One more than asked for tells whether there is a next page.
        let isGone = await cluster.hasLeft
        let found = try await reading { () throws(StoreError) in
            try dispatcher.list(after: cursor.flatMap { QueueID($0) }, limit: limit + 1) {
                !Self.isOthers($0, isGone) && filter.matches(QueueEntry($0), now: now)
            }
        }
        let entries = found.prefix(limit).map { QueueEntry($0) }
        return QueuePage(entries: entries, next: found.count > limit ? entries.last?.id : nil)
    }

    package func queueSummary(
        _ filter: QueueFilter, by grouping: AdminProtocol.QueueSummary.Grouping, limit: Int
    ) async throws(AdminProblem) -> AdminProtocol.QueueSummary {
        let now = WallClock.now()
        let isGone = await cluster.hasLeft
        return try await reading { () throws(StoreError) in
            var builder = AdminProtocol.QueueSummary.Builder(by: grouping, now: now)
            try dispatcher.visit { item in
                guard !Self.isOthers(item, isGone) else { return }
                let entry = QueueEntry(item)
                if filter.matches(entry, now: now) { builder.add(entry) }
            }
            return builder.summary(limit: limit)
        }
    }

    package func queueEntry(_ id: QueueID) async throws(AdminProblem) -> QueueEntry? {
        let isGone = await cluster.hasLeft
        let item = try await reading { () throws(StoreError) in try dispatcher.item(id) }
        return item.flatMap { Self.isOthers($0, isGone) ? nil : QueueEntry($0) }
    }

    /// Who has left keeps the records of what it gave away until it joins again, and has no part in them any more.
    private static func isOthers(_ item: QueueItem, _ hasLeft: Bool) -> Bool {
        hasLeft && item.envelope.offered != nil
    }

    package func change(
        _ action: QueueAction, _ request: QueueChangeRequest, by caller: Caller
    ) async throws(AdminProblem) -> QueueChangeAnswer {
        guard request.allNodes != true else { return try await changeOnAllNodes(action, request, by: caller) }
        var answer = try await warningOfTakeOver(request.filter) { () throws(AdminProblem) in
            try await change(action, request, by: caller, member: nil)
        }
        let others = cluster.sharing.otherMembers.map(\.name).sorted()
        answer.otherNodes = others.isEmpty ? nil : others
        return answer
    }

    /// - Parameter member: the other member that asked, if it was not this node's operator.
    func change(
        _ action: QueueAction, _ request: QueueChangeRequest, by caller: Caller, member: String?
    ) async throws(AdminProblem) -> QueueChangeAnswer {
        let now = WallClock.now()
        // The operator has reviewed a released message, so the campaigns blocked now do not hold it again.
        let blocked =
            action == .release ? knowledge.campaigns().filter { $0.decision != .none }.map(\.fingerprint) : []
        let order = OperationOrder(
            Self.operation(action), by: caller.recordName, reason: request.reason, isDryRun: request.dryRun,
            overruling: Set(blocked), member: member, keepsArchiveCopies: caller.tenant != nil)
        // A whole id needs no walk through the queue.
        let selection: QueueSelection = request.filter.wholeIDs.map { .ids($0) } ?? .all
        let fits: @Sendable (QueueItem) -> Bool = { request.filter.matches(QueueEntry($0), now: now) }
        let refusals =
            action == .release && !request.dryRun ? try await scanBeforeRelease(selection, where: fits) : [:]
        var report = OperationReport()
        func apply() async throws(AdminProblem) -> [QueueID] {
            report = try await carryOut(order, on: selection) { refusals[$0.envelope.id] == nil && fits($0) }
            if !request.dryRun { metrics.operatorActions.increment() }
            return report.ids
        }
        var behind: [String]?
        if request.dryRun || action == .retry {
            _ = try await apply()
        } else {
            behind = try await involvingHolders(of: request.filter.wholeIDs, apply)
        }
        guard refusals.isEmpty else { throw Self.problem(unreleased: refusals, released: report.changed) }
        var answer = QueueChangeAnswer(
            action: action, dryRun: request.dryRun, matched: report.matched, changed: report.changed,
            inapplicable: report.inapplicable, stillHeld: report.stillHeld > 0 ? report.stillHeld : nil,
            offered: report.offered > 0 ? report.offered : nil, ids: report.ids.map(\.description))
        answer.holdersBehind = behind
        return answer
    }

    /// Asks the holders before a change, and tells them afterwards. Throws if one may have taken the mail over.
    ///
    /// - Parameters:
    ///   - ids: Nil if the change can affect any message.
    ///   - change: Returns the messages that it has changed.
    /// - Returns: The names of the holders that lack the change, if any.
    func involvingHolders(
        of ids: [QueueID]?, _ change: () async throws(AdminProblem) -> [QueueID]
    ) async throws(AdminProblem) -> [String]? {
        let losses = copies.losses
        await copies.awaitPromises(for: ids)
        let changed = try await change()
        guard !changed.isEmpty || copies.losses != losses else { return nil }
        let behind = await copies.flush()
        let owners = copies.possibleNewOwners(of: changed, since: losses).joined(separator: ", ")
        guard owners.isEmpty else {
            throw AdminProblem(
                .unavailable,
                "\(owners) may have taken the mail over without this change",
                advice: "repeat the command here and on \(owners)")
        }
        return behind.isEmpty ? nil : behind
    }

    private func carryOut(
        _ order: OperationOrder, on selection: QueueSelection, where fits: @Sendable (QueueItem) -> Bool
    ) async throws(AdminProblem) -> OperationReport {
        do throws(OperationError) {
            return try await withTaskExecutorPreference(DiskExecutor.shared) {
                () async throws(OperationError) in
                try await dispatcher.carryOut(order, on: selection, where: fits)
            }
        } catch {
            switch error {
            case .notYetRead:
                throw AdminProblem(
                    .unavailable, "the queue is still being read after the start", advice: "try again soon")
            case .store where store.intakeRefusal == .full:
                throw AdminProblem(
                    .refused, "the disk is too full to store the change",
                    advice:
                        "free some space in the data directory, then repeat the command (\(Runbook.diskFull.path))"
                )
            case .store(let error): throw Self.problem(error)
            }
        }
    }

    private static func operation(_ action: QueueAction) -> QueueOperation {
        switch action {
        case .hold: .hold
        case .release: .release
        case .retry: .retry
        case .bounce: .bounce
        case .delete: .delete
        }
    }

    package func rawMessage(_ id: QueueID, for caller: Caller) async throws(AdminProblem) -> RawMessage? {
        let envelope = try await reading { () throws(StoreError) in try store.envelope(id) }
        guard let envelope else { return nil }
        var event = Event(.admin, at: WallClock.now(), message: id)
        event.add("action", "raw")
        event.add("by", caller.recordName)
        events.write(event.encoded())
        let count = max(1, Int(envelope.chunkCount))
        return RawMessage(sizeOctets: envelope.sizeOctets) { [store] number throws(AdminProblem) in
            guard number < count else { return nil }
            do throws(StoreError) { return try store.contentPiece(id, number: UInt32(number)) } catch {
                throw Self.problem(error)
            }
        }
    }

    package func ledger(_ id: QueueID) async throws(AdminProblem) -> [[UInt8]] {
        try await reading { () throws(StoreError) in try store.ledger(id) }.map(\.line)
    }

    package func receptions(of messageID: String) async throws(AdminProblem) -> [QueueID] {
        guard let text = messageIDText(messageID.utf8) else { return [] }
        // The field as it stands in a line: what an event with it has more than one without.
        var event = Event(.reception, at: WallClock.now())
        let bare = event.encoded()
        event.add("message_id", text)
        let field = Array(event.encoded()[(bare.count - 1)...].dropLast())
        return try await reading { () throws(StoreError) in
            try store.ids(withLedgerText: field, matching: [(text, ["message_id"])])
        }
    }

    /// On a thread that may wait for the disk.
    func reading<Value: Sendable>(
        _ body: @Sendable () throws(StoreError) -> Value
    ) async throws(AdminProblem) -> Value {
        do throws(StoreError) {
            return try await withTaskExecutorPreference(DiskExecutor.shared) { () async throws(StoreError) in
                try body()
            }
        } catch {
            throw Self.problem(error)
        }
    }

    static func problem(_ error: StoreError) -> AdminProblem {
        AdminProblem(.unavailable, error.description, advice: "see `chappe status`")
    }
}

/// The API's states and actions mirror the queue's on purpose: their raw values are a released wire format,
/// which must not change when an internal case is renamed or added.
extension QueueEntry {
    init(_ item: QueueItem) {
        let envelope = item.envelope
        let state: State =
            switch item.state {
            case .waiting: .waiting
            case .inFlight: .active
            case .deferred: .deferred
            case .held: .held
            }
        let holds = envelope.holds.map { Hold(by: $0.by, reason: $0.reason, since: Moment($0.since)) }
        self.init(
            id: envelope.id.description, state: state,
            acceptedAt: Moment(envelope.acceptedAt), sender: envelope.reversePath.description,
            sizeOctets: envelope.sizeOctets, listener: envelope.origin.listener,
            client: envelope.origin.client?.description, account: envelope.origin.account,
            priority: Int(envelope.priority),
            hold: holds.first,
            notBefore: envelope.notBefore.map(Moment.init), deadline: envelope.deadline.map(Moment.init),
            nextAttempt: item.nextAttempt.map(Moment.init),
            obstacle: item.obstacle?.reply.description, obstacleHost: item.obstacle?.host,
            offeredTo: envelope.offered.map { $0.node.hex },
            recipients: envelope.recipients.map(Recipient.init))
        (mailing, mailingKind) = (envelope.mailing.label, envelope.declaredKind)
        if state == .deferred, let start = envelope.requestedStart, start > WallClock.now() {
            isScheduled = true
        }
        if holds.count > 1 { otherHolds = Array(holds.dropFirst()) }
        if envelope.changesOwner { keptBy = envelope.keeper.eventName }
        let names =
            envelope.changesOwner ? envelope.owners.compactMap(\.tenant) : envelope.tenant.map { [$0] } ?? []
        tenants = names.isEmpty ? nil : names
        for (index, recipient) in envelope.recipients.enumerated() {
            if envelope.isArchiveCopy(index) {
                recipients[index].isArchiveCopy = true
            } else if keptBy != nil {
                recipients[index].path = envelope.eventPath(of: recipient).description
            }
        }
    }
}

extension QueueEntry.Recipient {
    init(_ recipient: QueueEngine.Recipient) {
        let progress = recipient.progress
        let state: State =
            switch progress.state {
            case .waiting: .waiting
            case .delivered: .delivered
            case .bounced: .bounced
            case .deleted: .deleted
            }
        self.init(
            address: recipient.mailbox.description, state: state, attempts: Int(progress.attempts),
            nextAttempt: progress.nextAttempt.map(Moment.init),
            lastAttempt: progress.lastAttempt.map(Moment.init),
            lastHost: progress.lastHost, lastReply: progress.lastReply?.description)
    }
}
