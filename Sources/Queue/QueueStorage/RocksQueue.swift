package import MailValues
package import QueueEngine
import StoreFiles
import Synchronization
import Threads

/// The durable queue in RocksDB.
///
/// `Writer` and `Keeper` each have a thread. Reads run on the caller's thread.
package final class RocksQueue: CopyStore {
    let folder: StoreDirectory
    let options: StoreOptions
    let database: OpenDatabase
    let health = StoreHealth()
    let space: DiskSpace
    let epoch: Epoch
    private let lock: DirectoryLock
    private let witness: Witness
    let examiner: Examiner
    let indexes: LedgerIndexes
    private let inbox = Inbox()
    private let watchers = Mutex<[any LedgerWatcher]>([])
    private let keeper: Keeper
    private let shrinker: Shrinker
    private let threads: [WorkerThread]
    /// The format of the values in this store.
    package let format: UInt32
    /// False while the node may go back to a release that knows no copies, and would deliver what was taken over.
    package let mayCopy: Bool
    /// Why everything that was queued when this copy was opened is held, if it is.
    package var heldSince: Envelope.Hold? { epoch.hold }

    private init(
        folder: StoreDirectory, options: StoreOptions, lock: consuming DirectoryLock, database: Database,
        state: StoredState,
        now: Timestamp
    ) {
        self.folder = folder
        self.options = options
        self.lock = lock
        self.database = OpenDatabase(database)
        epoch = state.epoch
        format = state.format
        mayCopy =
            format > StoredState.firstFormat || (try? database.get(.state, Key.mayCopy) { _ in true }) == true
        space = DiskSpace(directory: folder.path, options: options)
        health.counted(database.property("rocksdb.estimate-num-keys", .envelope), before: 0)
        witness = Witness(folder.path)
        witness.forgetLog()
        keeper = Keeper(
            database: self.database, space: space, health: health, directory: folder, witness: witness,
            options: options)
        keeper.look()
        keeper.witnessManifest()
        indexes = LedgerIndexes(directory: folder, database: self.database, space: space)
        shrinker = Shrinker(
            database: self.database, indexes: indexes, space: space, health: health, options: options)
        examiner = Examiner(directory: folder, database: self.database, health: health, options: options)
        let writer = Writer(
            inbox: inbox, database: self.database, space: space, health: health, options: options,
            witness: witness, directory: folder, epoch: state.epoch.number, openedAt: now
        ) { () throws(DatabaseError) in
            do throws(StoreOpenError) { try folder.inspect(mayCreate: false) } catch {
                switch error {
                case .failed(let detail), .inaccessible(let detail): throw .other(detail)
                default: throw .damaged("Corruption: \(error)")
                }
            }
            return try Database(directory: folder.path, options: options, recovery: .tolerateCorruptedTail)
        }
        threads = [
            WorkerThread(name: "store-writer") { writer.run() },
            WorkerThread(name: "store-keeper") { [keeper] in keeper.run() },
            WorkerThread(name: "store-shrinker") { [shrinker] in shrinker.run() },
            WorkerThread(name: "store-examiner") { [examiner] in examiner.run() },
        ]
    }

    /// Opens the store in `directory`, or makes it.
    ///
    /// Refuses what is damaged, rather than open it with a hole. `now` parts what this process writes from
    /// what it found.
    package static func open(
        directory: String, options wished: StoreOptions = StoreOptions(), now: Timestamp
    ) throws(StoreOpenError) -> RocksQueue {
        let directory = try StoreDirectory(directory, create: wished.createIfMissing)
        let lock = try DirectoryLock(directory.path)
        var options = wished.fitted(to: DiskSpace.capacity(of: directory.path) ?? .max)
        if let manifest = try directory.inspect(mayCreate: wished.createIfMissing) {
            try directory.checkTables(of: manifest, patience: options.startExamination)
        }
        try DiskSpace.freeSpaceToOpen(directory.path)
        do {
            let (database, state) = try load(directory, &options, now: now)
            directory.removeMarker()
            return RocksQueue(
                folder: directory, options: options, lock: lock, database: database, state: state, now: now)
        } catch let error as DatabaseError {
            try directory.checkRefusal(error)
            if case .damaged = error { try directory.nameDamage() }
            throw StoreOpenError(error, directory: directory.path)
        } catch let error as StoreOpenError {
            throw error
        } catch {
            throw .failed(detail: "\(error)")
        }
    }

    /// Opens the database and reads what it knows about itself; in need with the space that was set aside.
    private static func load(
        _ directory: StoreDirectory, _ options: inout StoreOptions, now: Timestamp
    ) throws -> (Database, StoredState) {
        func load() throws -> (Database, StoredState) {
            while true {
                let database = try Database(
                    directory: directory.path, options: options, recovery: .tolerateCorruptedTail)
                let state = try StoredState.load(
                    from: database, marker: directory.marker, createsNewest: options.createsNewestFormat,
                    now: now)
                options.packsContent = state.packsContent
                if state.format <= options.format { return (database, state) }
                // RocksDB's options depend on the format, so the store is opened again.
                options.format = state.format
            }
        }
        do { return try load() } catch DatabaseError.noSpace where DiskSpace.dropBallast(of: directory.path) {
            return try load()
        }
    }

    /// Writes what waits, then closes. Commits given afterwards are refused.
    package func close() {
        inbox.close()
        keeper.close()
        examiner.close()
        shrinker.close()
        // The writer, who may still need merges.
        threads[0].join()
        shrinker.endMerges()
        for thread in threads.dropFirst() { thread.join() }
        try? database.replace { () throws(DatabaseError) in nil }
        lock.release()
    }

    // MARK: QueueStore, writing

    package var intakeRefusal: StoreError? {
        guard health.isWell else { return health.refusal }
        return space.mayTakeMail ? nil : .full
    }

    package var deliveryRefusal: StoreError? {
        guard health.isWell else { return health.refusal }
        return space.mayDeliver ? nil : .full
    }

    package var isCertain: Bool { health.isWell }

    package func add(_ watcher: any LedgerWatcher) { watchers.withLock { $0.append(watcher) } }

    package func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        let watchers = watchers.withLock { $0 }
        let (changes, completion) =
            watchers.isEmpty ? (changes, completion) : watchers.extending(changes, completion)
        enqueue(
            Inbox.Commit(changes: packing(changes), epoch: epoch.number, lane: lane, completion: completion))
    }

    func enqueue(_ commit: Inbox.Commit) {
        guard !inbox.put(commit) else { return }
        commit.lane.run { commit.completion(.failure(.sick(detail: "the store is closed"))) }
    }

    package func withdraw(_ id: QueueID) {
        guard let commit = inbox.withdraw(id) else { return }
        commit.lane.run {
            commit.completion(.failure(.sick(detail: "timed out waiting for the commit to start")))
        }
    }

    package func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) {
        let chunk = Inbox.Chunk(id: id, number: number, octets: octets, lane: lane, completion: completion)
        guard !inbox.put({ $0.chunks.append(chunk) }) else { return }
        lane.run { completion(.failure(.sick(detail: "the store is closed"))) }
    }

    package func dropChunks(_ id: QueueID, count: UInt32) {
        // Where the store is closing, the next start sweeps them.
        _ = inbox.put { $0.drops.append((id, count)) }
    }
}
