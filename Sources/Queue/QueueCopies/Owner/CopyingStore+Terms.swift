import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Telemetry

/// How an owner's terms begin and end, and how messages without a holder get one.
extension CopyingStore {
    /// Reads the store on the caller's thread.
    func load() throws(StoreError) {
        var loaded = OwnerState()
        try context.store.records(LinkRecord.self, under: RecordKind.link.key()) { key, record in
            let term = OwnerTerm(record, isStored: true, restore: context.restore)
            if let holder = NodeID(octets: key) {
                loaded.links.append(HolderLink(holder: holder, term: term))
            }
            return true
        }
        try context.store.records(HolderName.self, under: RecordKind.name.key()) { key, name in
            guard let id = QueueID(octets: key) else { return true }
            if let link = loaded.link(to: name.holder), loaded.links[link].term.record.term == name.term {
                loaded.set(id, to: CopyEntry(link: link, .sent(isSure: name.isSure), .idle))
            } else {
                loaded.unwritten.insert(id)
            }
            return true
        }
        loaded.isLoaded = true
        state.withLock { [loaded] state in
            let old = exchange(&state, with: loaded)
            (state.drained, state.unclaimed) = (old.drained, old.unclaimed)
            isAlone.store(state.links.isEmpty, ordering: .sequentiallyConsistent)
        }
    }

    /// Adds a link for each new member. Returns true if copying begins now; `findBare` must then follow.
    func updateLinks() -> Bool {
        let others = context.cluster.otherMembers
        let record = LinkRecord(term: newTerm(after: 0), restore: context.restore)
        let term = OwnerTerm(record, isStored: false, restore: context.restore)
        return state.withLock { state in
            state.onDetour = Set(others.filter(\.isOnDetour).map(\.id))
            for holder in others.map(\.id) where context.isOn && state.link(to: holder) == nil {
                state.links.append(HolderLink(holder: holder, term: term))
                isAlone.store(false, ordering: .sequentiallyConsistent)
            }
            let wasActive = exchange(&state.isActive, with: context.isOn && !others.isEmpty)
            if !state.isActive { state.bare = [] }
            if !wasActive { state.isBareComplete = false }
            // So that the members do not all begin with the same holder.
            if state.isActive, !wasActive {
                state.start(at: Int(context.cluster.ownMember.id.octets[0]) % state.links.count)
            }
            return state.isActive && !wasActive
        }
    }

    func findBare() async {
        await withTaskExecutorPreference(DiskExecutor.shared) {
            let host = host
            // A commit that began before the copying did has no holder either.
            try? await context.store.commit([])
            // The dispatcher reports a queue that cannot be read.
            let scan: Void? = try? context.store.scan { envelope in
                if host?.policy(for: envelope) != .local {
                    state.withLock { if $0.entries[envelope.id] == nil { $0.addBare(envelope.id) } }
                }
                return !Task.isCancelled
            }
            state.withLock { $0.isBareComplete = scan != nil && !Task.isCancelled }
        }
    }

    /// Gives some messages without a holder one. Returns whether it has.
    func assignHolders() async -> Bool {
        let now = context.uptime()
        let (ids, names) = state.withLock {
            ($0.nameBare(zone: context.zone ?? "", now: now), $0.takeUnwritten())
        }
        guard !names.isEmpty else { return false }
        let isStored = await context.store.failure(committing: names) == nil
        state.withLock { state in
            for id in ids { if isStored { state.handle(.named, for: id) } else { state.forget(id) } }
        }
        return isStored && !ids.isEmpty
    }

    private func newTerm(after old: UInt64) -> UInt64 {
        max(old + 1, UInt64(clamping: context.clock().milliseconds))
    }

    /// The messages of the term that are still here get another holder.
    func endTerm(_ index: Int, through other: UInt64 = 0, isVoid: Bool) async throws {
        let (holder, ended, count) = link(index) {
            ($0.holder, max($0.term.record.term, other), $0.tally.all)
        }
        let record = LinkRecord(term: newTerm(after: ended), endedTerm: ended, restore: context.restore)
        try await context.store.commit([record.change(for: holder)])
        for waiter in state.withLock({ $0.beginTerm(record, on: index) }) { waiter.done(isCopied: false) }
        wake(nil)
        if isVoid { context.record("copies-void", about: holder, count: count) }
    }

    /// Whether a holder has yet to say what it took over after this store's restore. This node will drop those
    /// messages, so it must not take one of them back before.
    var isRestoring: Bool {
        state.withLock { $0.links.filter(\.term.isRestored).map(\.holder) }
            .contains { context.member($0) != nil }
    }

    /// Ends the term in agreement with the holder, which needs no verdict.
    func voidAtHolder(_ index: Int, withdraws: Bool = false) async throws {
        let answer = try await call(CopyCall.write, index) { ($0.voids, $0.withdraws) = (true, withdraws) }
        if answer.state == .closed { try await endTerm(index, isVoid: true) }
    }

    /// Drops one page of the messages that the holder has taken over.
    func learnOfTakeOver(
        _ index: Int, _ term: UInt64, from cursor: [UInt8], _ host: any CopyHost
    ) async throws {
        let (holder, own, count) = link(index) { ($0.holder, $0.term, $0.tally.all) }
        let page = try await call(CopyCall.list, index) { ($0.term, $0.cursor) = (term, cursor) }
        guard page.state == .takenOver, page.term == term else { return }
        // Otherwise the holder can have only the messages that name it.
        let ids =
            own.isRestored || own.record.term != term
            ? page.ids : state.withLock { state in page.ids.filter { state.entries[$0] != nil } }
        try await drop(ids, for: holder, because: "it has taken the message over", host)
        feed(.pageDone(next: page.next), index)
        guard page.next == nil else { return }
        if own.isRestored, own.record.term == term {
            // † The holder had these, and has dropped them at the word of this node's later life.
            let done = state.withLock { state in
                state.ids(of: index).filter { state.entries[$0]?.isSure == true }
            }
            let present = try done.filter { try context.store.intactEnvelope($0) != nil }
            try await drop(
                present, for: holder, because: "it was finished before this store was restored", host)
        }
        try await endTerm(index, through: term, isVoid: false)
        context.record("copies-were-taken-over", about: holder, count: count)
    }

    /// The holder has taken the messages over, and is no member any more.
    ///
    /// Those that have gone on to another member are dropped. The others may have been delivered, so they are held.
    func settleAfterLostHolder(_ index: Int, _ host: any CopyHost) async throws {
        let (holder, now) = (link(index, \.holder), context.uptime())
        let end = state.withLock { state in
            state.links[index].searchEnd = min(state.links[index].searchEnd, now + HolderTerm.verdictPatience)
            return state.links[index].searchEnd
        }
        for page in state.withLock({ $0.ids(of: index) }).batches(of: CopyCall.idsPerPage) {
            let members = context.cluster.livingOthers
            let answers = await context.cluster.call(
                CopyCall.successors, onEach: members,
                SuccessorRequest(owner: holder, ids: Array(page)).octets,
                timeout: CopyCall.holderTimeout
            ).values.compactMap { (try? $0.get()).flatMap(SuccessorAnswer.init(octets:)) }
            let elsewhere = Set(answers.flatMap(\.replaced))
            try await drop(
                page.filter(elsewhere.contains), for: holder,
                because: "it has taken the message over, and another member has continued", host)
            guard now >= end || answers.count(where: { $0.pending.isSubset(of: elsewhere) }) == members.count
            else { throw CallFailure("a member may still take the messages over") }
        }
        let reason = "a member took it over and has left the cluster since: it may have been delivered"
        try await host.hold(state.withLock { $0.ids(of: index) }, reason: reason)
    }

    /// † A member must not be able to destroy mail, so each message stays as a dropped one. That has a new id, because the
    /// old one may come back.
    ///
    /// - Parameter isHolder: The member has used its copies up, so it need not be told to drop them.
    func drop(
        _ ids: [QueueID], for member: NodeID, isHolder: Bool = true, because reason: String,
        _ host: any CopyHost
    ) async throws {
        let (name, store) = (context.name(of: member), context.store)
        for ids in ids.batches(of: 64) {
            let unscheduled = state.withLock { $0.unscheduled.intersection(ids) }
            let busy = unscheduled.union(host.relinquish(ids.filter { !unscheduled.contains($0) }))
            let now = context.clock()
            let free = ids.filter { !busy.contains($0) }
            var (changes, kept, finished) = ([QueueChange](), [Envelope](), Set(free))
            try await withTaskExecutorPreference(DiskExecutor.shared) {
                for envelope in try free.compactMap({ try store.envelope($0) }) {
                    var copy = envelope.leftover(of: envelope.id, member: name, reason: reason, at: now)
                    copy.renew(as: host.newID(), at: copy.acceptedAt)
                    copy.offered = nil
                    var event = Event(.handover, at: now, message: envelope.id)
                    event.add("by", name)
                    event.add("reason", reason)
                    changes += [
                        envelope.removal,
                        .ledger(LedgerLine(id: envelope.id, at: now, line: event.encoded())),
                    ]
                    finished.remove(envelope.id)
                    // A damaged message is not kept.
                    guard let first = try store.intactFirstPiece(envelope.id) else { continue }
                    try await store.copyChunks(of: envelope.id, count: envelope.chunkCount, to: copy.id)
                    changes.append(.accept(NewMessage(envelope: copy, content: [first])))
                    kept.append(copy)
                }
            }
            // One that has a copy at another holder keeps its entry, so that this copy is dropped too.
            let own = state.withLock { state in
                free.filter { id in
                    isHolder && state.entries[id].map { state.links[$0.link].holder } == member
                }
            }
            try await commit(changes + own.map { HolderName.change($0, to: nil) })
            let duplicates = finished.intersection(own).count
            state.withLock { state in
                for id in own { state.set(id, to: nil) }
                state.possibleDuplicates += duplicates
                state.losses[member, default: 0] += free.count
            }
            for copy in kept { host.schedule(copy, content: []) }
            if duplicates > 0 { context.record("possible-duplicates", about: member, count: duplicates) }
            guard busy.isEmpty else { throw CallFailure("a message is being delivered") }
        }
    }
}
