import Glibc
import MailValues
import StoreFiles
import Synchronization
import Threads

/// Maintains the store once a second: measures its size, checks free space and the ballast, and reclaims
/// space if it is low.
final class Keeper: Sendable {
    private let database: OpenDatabase
    private let space: DiskSpace
    private let health: StoreHealth
    private let directory: StoreDirectory
    private let witness: Witness
    /// The free space needed to rewrite one blob file, with a margin for other writes.
    private let octetsPerBlobFile: Int
    private let manifestSeen = Mutex(Witness.Note(number: 0, octets: 0))
    private let wake = Semaphore()
    private let isClosing = Atomic<Bool>(false)

    init(
        database: OpenDatabase, space: DiskSpace, health: StoreHealth, directory: StoreDirectory,
        witness: Witness, options: StoreOptions
    ) {
        octetsPerBlobFile = options.blobFileOctets * 5 / 4
        self.directory = directory
        self.witness = witness
        self.database = database
        self.space = space
        self.health = health
    }

    func run() {
        var waitingWhenReclaimed = Int.max
        while !isClosing.load(ordering: .acquiring) {
            wake.wait(atMost: .seconds(1))
            guard !isClosing.load(ordering: .acquiring) else { return }
            look()
            fitCompactions()
            witnessManifest()
            // Short of space: what was removed since the last time still lies in the tables.
            let waiting = health.statistics.waitingMessages
            if space.mayTakeMail {
                waitingWhenReclaimed = .max
            } else if health.isWell, waiting < waitingWhenReclaimed, reclaim() {
                waitingWhenReclaimed = waiting
                look()
            }
        }
    }

    func close() {
        isClosing.store(true, ordering: .releasing)
        wake.signal()
    }

    /// Counts, and decides about space anew.
    func look() {
        var usage = DiskSpacePolicy.Usage(waitingMessages: health.statistics.waitingMessages)
        _ = try? database.read { (database) throws(DatabaseError) in
            for family in Family.allCases {
                usage.unwrittenOctets += database.property("rocksdb.cur-size-all-mem-tables", family)
                // The ledger is never compacted: its oldest tables are dropped whole.
                guard family != .ledger else { continue }
                usage.tableOctets += database.property("rocksdb.total-sst-files-size", family)
            }
        }
        space.look(usage)
    }

    /// Notes how long the manifest is, once that much of it is on the disk for certain.
    func witnessManifest() {
        guard let name = try? directory.currentManifest(),
            let number = StoreDirectory.number(of: name)
        else { return }
        manifestSeen.withLock { seen in
            let file = open("\(directory.path)/\(name)", O_RDONLY | O_CLOEXEC)
            guard file >= 0 else { return }
            defer { Glibc.close(file) }
            var status = stat()
            guard fstat(file, &status) == 0 else { return }
            let now = Witness.Note(number: number, octets: Int(status.st_size))
            guard now != seen, fdatasync(file) == 0 else { return }
            witness.manifest(now)
            seen = now
        }
    }

    /// Old blob files stay until their content is rewritten, so a compaction can fill a disk that is almost full.
    private func fitCompactions() {
        guard health.isWell else { return }
        _ = database.merging.withLockIfAvailable { _ in
            try? database.read { (database) throws(DatabaseError) in try fitCompactions(of: database) }
        }
    }

    private func fitCompactions(of database: Database) throws(DatabaseError) {
        try database.limitCollection(toFiles: space.freeOctets / octetsPerBlobFile)
    }

    /// False: space is being given back already.
    private func reclaim() -> Bool {
        database.merging.withLockIfAvailable { _ in
            _ = try? database.read { (database) throws(DatabaseError) in
                try fitCompactions(of: database)
                for family in [Family.content, .envelope] { try database.reclaim(family) }
            }
        } != nil
    }
}
