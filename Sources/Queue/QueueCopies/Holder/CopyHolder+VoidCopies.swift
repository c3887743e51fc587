import ClusterInterface
import ClusterSharing
import HandoverProtocol
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Ends terms, and asks the members what has become of the messages of `VoidCopies`.
extension CopyHolder {
    private typealias Page = [(id: QueueID, copy: HeldCopy)]

    /// Ends the term of an owner, and makes its copies void.
    func endTerm(of owner: NodeID) async throws {
        let identity = identity
        guard let record = state.withLock({ $0.pairs[owner]?.term.beginEnd(for: identity) }) else { return }
        try await commit([record.change(for: owner)], for: owner)
        while try await voidSomeCopies(of: owner, in: record) {}
        state.withLock { $0.pairs[owner] = nil }
        wakeup.request()
    }

    /// Returns whether more are left. The last write removes the record of the term.
    private func voidSomeCopies(of owner: NodeID, in record: PairRecord) async throws -> Bool {
        var (changes, page, hasMore) = ([QueueChange](), Page(), false)
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            let prefix = RecordKind.copy.key(owner.octets)
            try context.store.records(HeldCopy.self, under: prefix) { key, copy in
                changes.append(.copyRecord(key: prefix + key, value: nil))
                if let id = QueueID(octets: key), !copy.isReceipt { page.append((id, copy)) }
                hasMore = changes.count >= 4 * CopyCall.idsPerPage
                return !hasMore
            }
        }
        for (id, var copy) in page {
            (copy.voidTerm, copy.ownerRestore) = (record.term, record.ownerRestore)
            changes += takeVoidCopy(id, of: owner)
            changes.append(.copyRecord(key: HeldCopy.voidKey(owner, id), value: copy.octets))
        }
        if !hasMore { changes.append(.copyRecord(key: RecordKind.pair.key(owner.octets), value: nil)) }
        try await commit(changes, for: owner)
        state.withLock { [page] state in
            for (id, copy) in page {
                state.pairs[owner]?.copies.places[id] = nil
                state.voids[owner, default: VoidCopies()].places[id] = copy.place
            }
        }
        return hasMore
    }

    private func takeVoidCopy(_ id: QueueID, of owner: NodeID) -> [QueueChange] {
        state.withLock { $0.dropVoidCopy(id, of: owner) }
    }

    /// Deletes all that this node has of an owner.
    func forget(_ owner: NodeID) async throws {
        try await endTerm(of: owner)
        for ids in voidIDs(of: owner).batches(of: 4 * CopyCall.idsPerPage) {
            try await commit(ids.flatMap { takeVoidCopy($0, of: owner) }, for: owner)
        }
    }

    func voidIDs(of owner: NodeID) -> [QueueID] {
        state.withLock { $0.voids[owner]?.places.keys.sorted() } ?? []
    }

    /// Makes void copies this node's own messages, with a hold.
    func holdVoidCopies(_ ids: [QueueID], of owner: NodeID, _ host: any CopyHost) async throws {
        for ids in ids.batches(of: Self.takenAtOnce) {
            var rest = Array(ids)
            while !rest.isEmpty { rest.removeFirst(try await takeOver(rest, from: owner, .void, host)) }
        }
        if !ids.isEmpty { context.record("take-over", about: owner, count: ids.count) }
    }

    /// Drops or takes over what it can of one page. Returns whether it has.
    func reviewVoidCopies(of owner: NodeID, _ host: any CopyHost) async throws -> Bool {
        let page = try await nextPage(of: owner)
        guard !page.isEmpty else { return false }
        // The owner's writes must not wait for these calls.
        let (needless, orphans) = await judge(page, of: owner)
        guard !needless.isEmpty || !orphans.isEmpty else { return false }
        try await inTurn(of: owner) {
            let changes = unchanged(needless, of: owner).flatMap { takeVoidCopy($0, of: owner) }
            if !changes.isEmpty { try await commit(changes, for: owner) }
            try await holdVoidCopies(unchanged(orphans, of: owner), of: owner, host)
        }
        state.withLock { $0.voids[owner]?.dueAt = .longAgo }
        return true
    }

    private func unchanged(_ page: Page, of owner: NodeID) -> [QueueID] {
        state.withLock { state in
            page.filter { state.voids[owner]?.places[$0.id]?.slot == $0.copy.place.slot }.map(\.id)
        }
    }

    /// Empty if none is due.
    private func nextPage(of owner: NodeID) async throws -> Page {
        let now = context.uptime()
        guard let cursor = state.withLock({ $0.voids[owner].flatMap { $0.dueAt <= now ? $0.cursor : nil } })
        else { return [] }
        var page = Page()
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            try context.store.records(
                HeldCopy.self, under: RecordKind.voidCopy.key(owner.octets), from: cursor
            ) {
                key, copy in
                if let id = QueueID(octets: key), !copy.isReceipt { page.append((id, copy)) }
                return page.count < CopyCall.idsPerPage
            }
        }
        let next = page.count < CopyCall.idsPerPage ? nil : page.last.map { $0.id.octets + [0] }
        state.withLock {
            $0.voids[owner]?.cursor = next ?? []
            $0.voids[owner]?.dueAt = now + VoidCopies.askInterval
        }
        return page
    }

    /// The copies that nobody needs, and those that may be all that is left of their messages. The others stay.
    private func judge(_ page: Page, of owner: NodeID) async -> (needless: Page, orphans: Page) {
        let gone = state.withLock { $0.gone[owner] }
        guard gone != .left else { return (page, []) }
        guard gone != .evicted else { return await askMembers(about: page, of: owner, isLost: true) }
        guard let member = context.member(owner) else {
            // This node may be about to learn of an eviction.
            guard hasWaited(for: owner) else { return ([], []) }
            // It has left the owner's cluster, or all members have forgotten the owner in a restore.
            let forgotten = await askMembers(about: page.filter(\.copy.isOwnerNew), of: owner, isLost: true)
            return (page.filter { !$0.copy.isOwnerNew } + forgotten.needless, forgotten.orphans)
        }
        guard member.isAlive else { return await askMembers(about: page, of: owner, isLost: false) }
        guard let answer = await ask(owner, about: page.map(\.id)) else { return ([], []) }
        let (needless, forgotten) = sort(page) { VoidCopies.fate(of: $0, $1, owner: answer) }
        let confirmedAt = forgotten.isEmpty ? context.uptime() : .longAgo
        state.withLock {
            $0.voids[owner]?.canBeReplaced = answer.hasHolder
            $0.voids[owner]?.confirmedAt = confirmedAt
        }
        let rest = await askMembers(about: forgotten, of: owner, isLost: true)
        return (needless + rest.needless, rest.orphans)
    }

    private func ask(_ owner: NodeID, about ids: [QueueID]) async -> SuccessorAnswer? {
        let (cluster, timeout) = (context.cluster, CopyCall.holderTimeout)
        let request = SuccessorRequest(owner: owner, ids: ids).octets
        do {
            return SuccessorAnswer(
                octets: try await cluster.call(CopyCall.successors, on: owner, request, timeout: timeout))
        } catch {
            // † An owner refuses while it cannot rely on its store.
            guard error.isUnknownCall else { return nil }
        }
        // Version 0.3.0 can only tell which messages it still has.
        let queued = try? await cluster.call(
            CopyCall.queued, on: owner, ids.flatMap(\.octets), timeout: timeout)
        return queued.map { SuccessorAnswer(pending: Set(QueueID.list($0))) }
    }

    /// - Parameter isLost: The owner will never deliver these messages, because it was evicted or restored.
    private func askMembers(
        about page: Page, of owner: NodeID, isLost: Bool
    ) async -> (needless: Page, orphans: Page) {
        guard !page.isEmpty else { return ([], []) }
        let members = context.cluster.members.map(\.id).filter { $0 != owner }
        let answers = await context.cluster.call(
            CopyCall.successors, onEach: members, SuccessorRequest(owner: owner, ids: page.map(\.id)).octets,
            timeout: CopyCall.holderTimeout
        ).values.compactMap { (try? $0.get()).flatMap(SuccessorAnswer.init(octets:)) }
        let isLate = isLost && hasWaited(for: owner)
        let isComplete = isLost && answers.count == members.count
        return sort(page) {
            VoidCopies.fate(of: $0, $1, members: answers, isComplete: isComplete, isLate: isLate)
        }
    }

    private func sort(
        _ page: Page, by fate: (QueueID, HeldCopy) -> VoidCopies.Fate
    ) -> (needless: Page, orphans: Page) {
        let pages = Dictionary(grouping: page) { fate($0.id, $0.copy) }
        return (pages[.needless] ?? [], pages[.orphaned] ?? [])
    }

    private func hasWaited(for owner: NodeID) -> Bool {
        let now = context.uptime()
        return state.withLock { $0.voids[owner]?.hasWaited(now: now) } ?? false
    }
}
