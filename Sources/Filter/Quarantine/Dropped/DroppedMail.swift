package import AdminProtocol
import ClusterInterface
import ClusterSharing
package import Delivery
import FilterValues
import HostSystem
package import MailValues
import QueueEngine
import Services
import Synchronization
import Timers

/// Lists and recovers the dropped mail of all members, and removes this node's when its time has ended.
///
/// No call removes a message: only this node's clock and its own operator do.
package final class DroppedMail: Service {
    package static let keptDays = Dispatcher.dropKeptDays
    /// Stands for the member in the drop of erased mail. No listing has the addresses of that mail.
    package static let erasure = "erasure"

    private static let (listCall, recoverCall) = ("dropped/list", "dropped/recover")
    /// A member of 0.3.0 would ignore the tenant and select all mail, so such calls have names that it refuses.
    private static let tenantSuffix = "/of-tenant"
    /// A member may read all its dropped mail for one call.
    private static let timeout = Duration.seconds(50)
    private static let sweepInterval = Duration.seconds(60)
    private static let batchSize = 256

    private let dispatcher: Dispatcher
    private let cluster: any ClusterAccess
    private let nextID: @Sendable () -> QueueID
    private let expiry: @Sendable () -> ExpiryClock
    private let ownership: @Sendable () -> (any MailOwnership)?

    /// - Parameter quarantine: has the queue and the clock.
    package init(beside quarantine: QuarantineService) {
        let local = quarantine.local
        (dispatcher, cluster) = (local.dispatcher, quarantine.cluster)
        nextID = { local.nextID(local.clock()) }
        expiry = local.expiry
        ownership = { local.ownership.withLock { $0 } }
        for suffix in ["", Self.tenantSuffix] {
            cluster.answer(Self.listCall + suffix, to: DroppedRequest.self) { [weak self] request in
                try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try self?.ownEntries(request) ?? []
                }
            }
            cluster.answerCaller(Self.recoverCall + suffix, to: DroppedRequest.self) {
                [weak self] request, caller -> Int in
                let author = DropAuthor(
                    by: request.by ?? "", reason: request.reason ?? "", member: caller.name)
                return try await self?.recoverOwn(request.selection, author) ?? 0
            }
        }
    }

    package var operations: [AdminOperation] {
        [
            Routes.dropped.answerBody { body, _ in await self.page(body) },
            Routes.recoverDropped.answerBody { await self.recover(try Self.checked($0, by: $1)) },
            Routes.purgeDropped.answerBody { try await self.purge(Self.checked($0, by: $1)) },
        ]
    }

    package var problems: [NodeStatus.Problem] {
        let count = dispatcher.dropped.count
        guard count > 0 else { return [] }
        let what = count.counted("dropped message is", "dropped messages are")
        return [
            .init(
                .ok, "\(what) kept on this node, each for \(Self.keptDays) days",
                advice:
                    "`chappe dropped ls` says why; `chappe dropped recover ID` sends one, even if a member has delivered it"
            )
        ]
    }

    /// Bounces a message for another member, and keeps a dropped copy.
    package func bounce(_ id: QueueID, _ author: DropAuthor) async throws -> Bool {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            try await dispatcher.bounce(id, keepingCopyAs: nextID(), author)
        }
    }

    /// Removes expired messages until the task is cancelled.
    package func run() async {
        await repeating(every: Self.sweepInterval, waitsFirst: true) {
            // If the store cannot write, it reports that itself, and the next round tries again.
            try? await withTaskExecutorPreference(DiskExecutor.shared) { try await sweep() }
        }
    }

    func sweep() async throws {
        let expiry = expiry()
        let expired = dispatcher.dropped.filter { expiry.hasExpired($0.value, after: Dispatcher.dropKeptFor) }
            .map(\.key)
        let author = DropAuthor(by: "node", reason: "nobody recovered it within \(Self.keptDays) days")
        for batch in expired.batches(of: Self.batchSize) where !Task.isCancelled {
            _ = try await dispatcher.purge(batch, author)
        }
    }

    func page(_ request: DroppedRequest) async -> DroppedPage {
        let all = await cluster.askAll(
            Self.name(Self.listCall, request), request, for: [DroppedPage.Entry].self, timeout: Self.timeout)
        var page = DroppedPage()
        page.unanswered = all.unanswered
        for (name, entries) in all.answers {
            // A cursor that does not advance would make a listing endless.
            for var entry in entries where entry.id < request.cursor ?? "~" {
                entry.node = name
                page.entries.append(entry)
            }
        }
        page.entries = Array(page.entries.sorted { $0.id > $1.id }.prefix(DroppedPage.entriesMost))
        if page.entries.count == DroppedPage.entriesMost { page.next = page.entries.last?.id }
        return page
    }

    func recover(_ request: DroppedRequest) async -> DroppedChange {
        let all = await cluster.askAll(
            Self.name(Self.recoverCall, request), request, for: Int.self, timeout: Self.timeout)
        return DroppedChange(
            changed: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 }, unanswered: all.unanswered
        )
    }

    /// Skips mail that a holder may have taken over, because only the holder's recovery would count.
    private func recoverOwn(_ selection: DroppedSelection, _ author: DropAuthor) async throws -> Int {
        let (isOnPurpose, ownership) = (
            selection.isOnPurpose(members: cluster.members.map(\.name)), ownership()
        )
        await ownership?.awaitPromises(for: nil)
        return try await change(selection) { dispatcher, envelopes in
            let meant = envelopes.filter {
                isOnPurpose || !($0.droppingMember == Self.erasure || $0.isLeftover)
            }
            let own = meant.map(\.id).filter {
                ownership?.possibleNewOwner(of: $0) == nil && ownership?.isAlone(with: $0) != true
            }
            return try await dispatcher.recover(own, author)
        }
    }

    func purge(_ request: DroppedRequest) async throws(AdminProblem) -> DroppedChange {
        let author = DropAuthor(by: request.by ?? "", reason: request.reason ?? "")
        do {
            let count = try await change(request.selection) { try await $0.purge($1.map(\.id), author) }
            return DroppedChange(changed: [cluster.ownMember.name: count])
        } catch {
            throw AdminProblem(.unavailable, "\(error)", advice: "see `chappe status`")
        }
    }

    private static func name(_ call: String, _ request: DroppedRequest) -> String {
        request.selection.tenant == nil ? call : call + tenantSuffix
    }

    private static func checked(_ body: DroppedRequest, by caller: Caller) throws -> DroppedRequest {
        var request = body
        guard !request.selection.isEmpty else {
            throw AdminProblem(.badRequest, "no message is selected: give ids, a condition, or `all`")
        }
        (request.reason, request.by) = (try Reason.checked(body.reason ?? ""), caller.recordName)
        return request
    }

    /// Newest first.
    private func candidates(_ selection: DroppedSelection) throws -> [QueueID] {
        guard dispatcher.isRebuilt else { throw OperationError.notYetRead }
        return dispatcher.dropped.keys.filter { selection.matches($0) }.sorted(by: >)
    }

    private func change(
        _ selection: DroppedSelection, _ body: @Sendable (Dispatcher, [Envelope]) async throws -> Int
    ) async throws -> Int {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            var count = 0
            for batch in try candidates(selection).batches(of: Self.batchSize) {
                let envelopes = try batch.compactMap { try dispatcher.droppedEnvelope($0) }
                count += try await body(dispatcher, envelopes.filter(selection.matches))
            }
            return count
        }
    }

    private func ownEntries(_ request: DroppedRequest) throws -> [DroppedPage.Entry] {
        let cursor = request.cursor.flatMap { QueueID($0) }
        var entries: [DroppedPage.Entry] = []
        for id in try candidates(request.selection) where entries.count < DroppedPage.entriesMost {
            guard cursor.map({ id < $0 }) ?? true, let envelope = try dispatcher.droppedEnvelope(id),
                let drop = envelope.drop, request.selection.matches(envelope)
            else { continue }
            let waiting = envelope.recipients.filter { $0.progress.state == .waiting }
            let shown: (String) -> String = { envelope.droppingMember == Self.erasure ? "(erased)" : $0 }
            entries.append(
                DroppedPage.Entry(
                    id: id.description, node: "", sender: shown(envelope.reversePath.description),
                    recipients: waiting.prefix(DroppedPage.recipientsMost).map {
                        shown($0.mailbox.description)
                    },
                    recipientCount: waiting.count, sizeOctets: envelope.sizeOctets,
                    wasQuarantined: envelope.wasQuarantined, member: envelope.droppingMember ?? "",
                    reason: drop.reason, droppedAt: Moment(drop.since),
                    expires: Moment(expiry().corrected(drop.since) + Dispatcher.dropKeptFor)))
        }
        return entries
    }
}

extension Routes {
    package static let dropped = AdminRoute<DroppedRequest, DroppedPage>("dropped/list", "List dropped mail.")
    package static let recoverDropped = AdminRoute<DroppedRequest, DroppedChange>(
        "dropped/recover", "Put dropped mail back into the queue.")
    package static let purgeDropped = AdminRoute<DroppedRequest, DroppedChange>(
        "dropped/purge", "Delete dropped mail for good.")
}
