import MailValues
import QueueEngine
import StoreFiles
import Threads

/// The one thread that writes: takes all that waits, writes and syncs it as one batch, then answers.
///
/// While a batch is being synced the next one gathers by itself: the slower the disk, the larger the batch.
final class Writer: @unchecked Sendable {
    // Everything below belongs to the writer's thread, but for `inbox`, `database`, `space` and `health`,
    // which lock for themselves.
    private let inbox: Inbox
    private let database: OpenDatabase
    private let space: DiskSpace
    private let health: StoreHealth
    private let options: StoreOptions
    private let witness: Witness
    private var log: LogWatch
    private var cut: LogCut
    /// The store was opened again after a failed write: chunks that had not been synced may be gone.
    private var mayLackChunks = false
    /// Something was written without a sync since the last look at the log.
    private var hasWrittenUnsynced = false
    private let epoch: UInt64
    private let reopen: @Sendable () throws(DatabaseError) -> Database
    private let batch = Batch()
    private var waiting = Inbox.Waiting()
    /// Places in `waiting.commits` of the batch in hand, as they are written.
    private var order: [Int] = []
    private var arrivals: [(id: QueueID, index: Int)] = []
    private var backlog = ChunkBacklog()
    private var completions = Completions()
    private var progressed: ProgressedMessages
    /// Messages that the batch in hand removes, and those of them that had progress.
    private var removals = 0
    private var removed: [QueueID] = []
    private var octetsSinceLook = 0
    private let memory = MemorySupply()
    private var pause: Duration = .zero
    private var target = BatchTarget()
    private var pace: ChunkPace
    /// The batch in hand accepts a message that fits one value.
    private var hasSmall = false

    init(
        inbox: Inbox, database: OpenDatabase, space: DiskSpace, health: StoreHealth, options: StoreOptions,
        witness: Witness, directory: StoreDirectory, epoch: UInt64,
        openedAt: Timestamp, reopen: @escaping @Sendable () throws(DatabaseError) -> Database
    ) {
        self.inbox = inbox
        self.database = database
        self.space = space
        self.health = health
        self.options = options
        pace = ChunkPace(rate: options.chunkRateBesideSmall)
        self.witness = witness
        log = LogWatch(directory)
        cut = LogCut(directory)
        if let database = database.ofWriter { cut.opened(database) }
        self.epoch = epoch
        self.reopen = reopen
        progressed = ProgressedMessages(openedAt: openedAt)
    }

    /// Until the inbox is closed and empty.
    func run() {
        Database.countNoComparisons()
        while true {
            if target.commits > 1, patience == nil { inbox.wait(for: target.commits, atMost: target.wait) }
            // With chunks in hand more of them are no reason to hurry.
            inbox.take(into: &waiting, patience: patience, forCommits: health.isWell && !backlog.isEmpty)
            if waiting.isEmpty && waiting.isClosing { break }
            backlog.add(waiting.chunks)
            if let database = database.ofWriter, health.isWell {
                health.setBusy(since: .now)
                writeCommits(database)
                writeChunks(database)
                writeDrops(database)
                health.setBusy(since: nil)
            } else {
                refuseAll()
                mend()
            }
            clearWaiting()
        }
        if !health.isWell { closeSick() }
        backlog.refuse(.sick(detail: "the store is closing"), into: &completions)
        completions.close()
    }

    /// How long to wait for more: for ever, unless something is left to do.
    private var patience: Duration? {
        if !health.isWell { return pause }
        if backlog.isEmpty { return nil }
        if backlog.isStalled { return .milliseconds(5) }
        return pace.wait(at: .now)
    }

    private func clearWaiting() {
        waiting.commits.removeAll(keepingCapacity: true)
        waiting.chunks.removeAll(keepingCapacity: true)
        waiting.drops.removeAll(keepingCapacity: true)
    }

    // MARK: Commits

    private func writeCommits(_ database: Database) {
        var next = 0
        while next < waiting.commits.count {
            batch.removeAll()
            removed.removeAll(keepingCapacity: true)
            removals = 0
            next = arrange(from: next)
            // First, so that a change of the same note in this batch wins.
            for index in order {
                for rewrite in waiting.commits[index].rewrites { rewrite.add(to: batch, database) }
            }
            var accepted = 0
            for index in order { accepted += fill(from: index, database) }
            finish(order, accepted: accepted, database)
            if !health.isWell {
                refuse(next..<waiting.commits.count)
                return
            }
        }
    }

    /// Puts the commits of the next batch in order: new mail first and by id, then all else as it came. Returns
    /// where the batch after it begins.
    ///
    /// RocksDB's memory is a sorted list that remembers where it wrote last: whoever goes on just behind that
    /// place is spared the search, and new ids are the largest. What follows on a message stays behind it.
    private func arrange(from first: Int) -> Int {
        arrivals.removeAll(keepingCapacity: true)
        order.removeAll(keepingCapacity: true)
        var octets = 0
        var next = first
        while next < waiting.commits.count, octets < options.batchOctets {
            if let id = waiting.commits[next].arrival {
                arrivals.append((id, next))
            } else {
                order.append(next)
            }
            octets += waiting.commits[next].octets
            next += 1
        }
        arrivals.sort { $0.id < $1.id }
        order.insert(contentsOf: arrivals.lazy.map(\.index), at: 0)
        return next
    }

    /// Adds one commit to the batch, or refuses it; returns by how much the queue grows.
    private func fill(from index: Int, _ database: Database) -> Int {
        if let refusal = refusal(ofCommit: index, database) {
            completions.add(waiting.commits[index].lane, waiting.commits[index].completion, .failure(refusal))
            _ = waiting.commits[index].takePayload()
            waiting.commits[index].completion = Self.told
            return 0
        }
        var (growth, envelopes) = (0, waiting.commits[index].envelopes[...])
        for change in waiting.commits[index].changes {
            switch change {
            case .accept(let message):
                if message.envelope.chunkCount > 0 {
                    backlog.write(of: message.envelope.id, batch, database, &completions)
                } else {
                    hasSmall = true
                }
                batch.accept(message, envelope: envelopes.removeFirst(), to: database)
                growth += 1
            case .progress(let id, let list):
                progressed.insert(id)
                for each in list { batch.progress(id, each.index, each.progress, to: database) }
            case .amend(let envelope):
                progressed.insert(envelope.id)
                batch.amend(envelope, epoch: epoch, to: database)
            case .remove(let id, let chunkCount, let recipientCount):
                let had = progressed.remove(id)
                if had { removed.append(id) }
                batch.remove(
                    id, chunkCount: chunkCount, recipientCount: recipientCount, hadProgress: had,
                    from: database)
                growth -= 1
                removals += 1
            case .ledger(let line):
                batch.ledger(line, to: database)
            case .note(let key, let value):
                batch.note(key, value, to: database)
                if key == DowngradeGuard.key {
                    let format = StoredState.octets(
                        ofFormat: options.format, isGuarded: value != nil, packsContent: options.packsContent)
                    batch.put(database[.state], key: Key.format, value: format)
                }
            case .copyRecord(let key, let value): batch.copyRecord(key, value, to: database)
            case .copyContent(let slot, let chunkCount, let pieces, let packed):
                if chunkCount > 0 { backlog.write(of: slot, batch, database, &completions) }
                batch.content(slot, chunkCount: chunkCount, pieces, packed: packed, to: database)
            case .removeCopyContent(let slot, let chunkCount):
                batch.removeContent(slot, chunkCount: chunkCount, from: database)
            }
        }
        return growth
    }

    /// Why a commit is refused although the store can write.
    private func refusal(ofCommit index: Int, _ database: Database) -> StoreError? {
        if !space.mayTakeMail, waiting.commits[index].isIntake { return .full }
        guard mayLackChunks else { return nil }
        for case .accept(let message) in waiting.commits[index].changes
        where !hasChunks(of: message, database) {
            return .sick(detail: "the first parts of \(message.envelope.id) were lost when the disk failed")
        }
        return nil
    }

    private func hasChunks(of message: NewMessage, _ database: Database) -> Bool {
        let envelope = message.envelope
        return (0..<envelope.chunkCount).allSatisfy { number in
            if number == 0, !message.content.isEmpty { return true }
            if backlog.holds(envelope.id, number) { return true }
            do throws(DatabaseError) {
                return try database.get(.content, Key.numbered(envelope.id, number)) { _ in true } ?? false
            } catch { return false }
        }
    }

    private func finish(_ places: [Int], accepted: Int, _ database: Database) {
        guard !batch.isEmpty else { return answer(places, .success(())) }
        if hasSmall { pace.smallCame(at: .now) }
        hasSmall = false
        do {
            try batch.write(to: database, synced: true)
            let end = log.look(isSure: !hasWrittenUnsynced)
            if let end { witness.log(end) }
            cut.synced(database, end: end ?? log.place)
            hasWrittenUnsynced = false
            target.synced(commits: places.count, othersArrived: inbox.hasCommits)
            health.batchWritten(
                commits: places.count, octets: batch.octets, growth: accepted, removals: removals)
            answer(places, .success(()))
            wrote(batch.octets)
        } catch {
            // They are still there: who removes them again takes their progress along.
            for id in removed { progressed.insert(id) }
            answer(places, .failure(fallSick(error)))
        }
    }

    private static let told: StoreCompletion = { _ in }

    private func answer(_ places: some Sequence<Int>, _ result: Result<Void, StoreError>) {
        for index in places {
            let payload = waiting.commits[index].takePayload()
            let completion = exchange(&waiting.commits[index].completion, with: Self.told)
            completions.add(waiting.commits[index].lane, completion, result, freeing: payload)
        }
        completions.deliver()
    }

    private func refuse(_ places: some Sequence<Int>) {
        answer(
            places, .failure(health.refusal ?? .sick(detail: "the store is recovering from a write error")))
    }

    private func refuseAll() {
        refuse(waiting.commits.indices)
        backlog.refuse(
            health.refusal ?? .sick(detail: "the store is recovering from a write error"), into: &completions)
        completions.deliver()
    }

    // MARK: Chunks

    private func writeChunks(_ database: Database) {
        guard !backlog.isEmpty, health.isWell, pace.wait(at: .now) == .zero else { return }
        guard space.mayTakeMail else {
            backlog.refuse(.full, into: &completions)
            return completions.deliver()
        }
        batch.removeAll()
        let begun = ContinuousClock.now
        let taken = backlog.fill(batch, upTo: options.chunkOctetsPerBatch, database)
        do {
            hasWrittenUnsynced = true
            try batch.write(to: database, synced: false)
            cut.wrote(database)
            pace.chunksWritten(batch.octets, from: begun, to: .now)
            backlog.finish(taken, &completions)
            wrote(batch.octets)
        } catch .busy {
            backlog.isStalled = true
        } catch {
            backlog.refuse(fallSick(error), into: &completions)
        }
        completions.deliver()
    }

    private func writeDrops(_ database: Database) {
        guard !waiting.drops.isEmpty, health.isWell else { return }
        batch.removeAll()
        for drop in waiting.drops {
            backlog.drop(drop.id, &completions)
            batch.dropChunks(drop.id, count: drop.count, from: database)
        }
        // What is not dropped now is swept at the next start.
        hasWrittenUnsynced = true
        do {
            try batch.write(to: database, synced: false)
            cut.wrote(database)
        } catch .busy {
        } catch {
            _ = fallSick(error)
        }
        completions.deliver()
    }

    // MARK: Space and sickness

    private func wrote(_ octets: Int) {
        memory.used(octets)
        octetsSinceLook += octets
        guard octetsSinceLook >= space.lookEveryOctets else { return }
        octetsSinceLook = 0
        space.look()
    }

    /// From now on nothing is written until the store was opened again. Whoever is refused hears it once the logs hold
    /// nothing of what was refused.
    private func fallSick(_ error: DatabaseError) -> StoreError {
        let refusal = refusal(for: error)
        var detail = error.detail
        // If this fails, it is tried again before the store is opened.
        do throws(DatabaseError) { try cut.run() } catch { detail += "; " + error.detail }
        health.fallSick(refusal, detail: detail)
        if error.isDamage { health.found(error.finding) }
        pause = .milliseconds(50)
        return refusal
    }

    /// What clients hear; at the end of the disk, what was set aside goes.
    private func refusal(for error: DatabaseError) -> StoreError {
        guard case .noSpace = error else { return .sick(detail: error.detail) }
        space.giveUpBallast()
        return .full
    }

    /// The next start must not find what was refused, even if it could not be taken out at first.
    private func closeSick() {
        try? database.replace { () throws(DatabaseError) in nil }
        try? cut.run()
    }

    /// After an error RocksDB takes no more writes until it is opened anew; what was answered is in its log.
    private func mend() {
        do throws(DatabaseError) {
            hasWrittenUnsynced = true
            // Closed, it neither goes on by itself nor touches its log, which it makes as long again as it was.
            if database.ofWriter != nil { try database.replace { () throws(DatabaseError) in nil } }
            try cut.run()
            guard space.mayOpen else {
                throw .noSpace(
                    "not enough disk space to open the store again: \(space.freeOctets) octets are free")
            }
            try database.replace { () throws(DatabaseError) in
                let database = try reopen()
                cut.opened(database)
                return database
            }
            mayLackChunks = true
            health.recover()
            space.look()
            pause = .zero
        } catch {
            if error.isDamage { health.found(error.finding) }
            health.fallSick(refusal(for: error), detail: error.detail)
            pause = min(max(pause, .milliseconds(50)) * 2, .seconds(5))
        }
    }
}
