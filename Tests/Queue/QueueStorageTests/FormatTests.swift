import Glibc
import MailValues
import QueueEngine
import Testing

@testable import QueueStorage
@testable import StoreFiles

/// Formats of RocksDB's files: those that we write, those that we only read, and unknown ones.
@Suite(.serialized) struct FormatTests {
    private static func formats(_ scratch: ScratchDirectory) throws -> Set<UInt32> {
        let tables = scratch.files.filter { $0.hasSuffix(".sst") }
        return Set(try tables.map { try TableFile(FileWindow(scratch.store + "/" + $0)).footer.format })
    }

    /// The descriptions of the errors with which opening, verifying and repairing refuse the store.
    private static func refusals(_ scratch: ScratchDirectory) -> [String] {
        let attempts: [() throws -> Void] = [
            { try RocksQueue.openSample(scratch).close() },
            { _ = try RocksQueue.verify(directory: scratch.store) },
            { _ = try RocksQueue.repair(directory: scratch.store, now: Sample.start) },
        ]
        return attempts.map { attempt in
            do { try attempt() } catch { return "\(error)" }
            return "not refused"
        }
    }

    private static func expectUnsupported(_ store: DamagedStore, _ file: String) {
        let files = store.copy.files
        for text in refusals(store.copy) {
            #expect(text.contains("unsupported format: \(file)") && !text.contains("damaged"), "\(text)")
        }
        #expect(store.copy.files == files && access(store.copy.store + ".repairing", F_OK) != 0)
    }

    /// The file in which the library notes its version and the options of a store.
    private static func libraryOptions(threads: Int = 2) throws -> [UInt8] {
        let scratch = ScratchDirectory()
        try RocksQueue.openSample(scratch) { $0.backgroundThreads = threads }.close()
        let name = try #require(scratch.files.last { $0.hasPrefix("OPTIONS-") })
        return try ScratchDirectory.read(scratch.store + "/" + name)
    }

    @Test("with many threads, only one flush runs at a time")
    func oneFlush() throws {
        let lines = String(decoding: try Self.libraryOptions(threads: 16), as: UTF8.self).split {
            $0.isWhitespace
        }
        #expect(lines.contains("max_background_flushes=1") && lines.contains("max_background_compactions=15"))
    }

    @Test(
        "20 messages are there after each of three starts, in tables of format 5 whatever the library prefers"
    )
    func restarts() throws {
        let scratch = ScratchDirectory()
        let first = try RocksQueue.openSample(scratch)
        try first.commitAndWait((1...20).map { .accept(Sample.message($0)) }).get()
        first.close()
        for _ in 1...3 {
            let queue = try RocksQueue.openSample(scratch)
            defer { queue.close() }
            #expect(try queue.all().count == 20 && queue.examine { _ in true }.damages == [])
        }
        #expect(try Self.formats(scratch) == [5])
    }

    @Test(
        "a table, blob file or manifest of a later format is unsupported, and repair leaves the store alone")
    func unknownFormats() throws {
        let store = try DamagedStore(count: 200)
        try store.flush()
        for table in store.scratch.files where table.hasSuffix(".sst") {
            try store.damage(table) { $0[$0.count - 12] = 7 }
            Self.expectUnsupported(store, table)
        }
        let blob = try store.file(".blob")
        try store.damage(blob) { $0[4] = 2 }
        Self.expectUnsupported(store, blob)
        let manifest = try store.file("MANIFEST-")
        try store.damage(manifest) { octets in
            // A whole record, whose edit has the tag 127.
            let record: [UInt8] = [LogRecord.Kind.full.rawValue, 127]
            let checksum = record.withUnsafeBytes { CRC32C.masked(of: $0) }
            octets += withUnsafeBytes(of: checksum.littleEndian) { Array($0) } + [1, 0] + record
        }
        Self.expectUnsupported(store, manifest)
    }

    @Test(
        "a footer with an impossible format or a wrong kind of checksum is damaged", arguments: [11, 12, 53])
    func damagedFooters(fromEnd: Int) throws {
        let store = try DamagedStore(count: 200)
        try store.flush()
        let table = try store.file(".sst")
        try store.damage(table) { $0[$0.count - fromEnd] ^= 5 }
        #expect(try store.open() == .refused(file: table))
        #expect(try store.repair().left == store.accepted)
    }

    @Test("a repair does not claim that nothing is lost if a table is missing, empty or damaged")
    func unreadableTables() throws {
        let store = try DamagedStore(count: 200)
        try store.flush()
        let changes: [((inout [UInt8]) -> Void)?] = [nil, { $0.removeAll() }, { $0[5] ^= 1 }]
        let manifest = try #require(
            try StoreDirectory(store.scratch.store, create: false).inspect(mayCreate: false))
        for table in manifest.fileNames where table.hasSuffix(".sst") {
            for change in changes {
                try store.damage(table, change)
                let report = try store.repair().report
                #expect(report.unreadableTables == [table] && !report.isComplete)
            }
        }
    }

    @Test("the mail that 0.2.0 stored in format 6 is verified, and opens or is converted")
    func formatSix() throws {
        var scratch = try ScratchDirectory.released("0.2.0/queue-debian-13")
        #expect(try Self.formats(scratch) == [6])
        #expect(try RocksQueue.verify(directory: scratch.store).findings == [])
        do {
            let queue = try RocksQueue.openSample(scratch)
            defer { queue.close() }
            #expect(try queue.all().count == 20 && queue.examine { _ in true }.damages == [])
        } catch StoreOpenError.unsupportedByLibrary(let file) {
            // Debian 12's RocksDB does not read format 6.
            let library = String(decoding: try FormatTests.libraryOptions(), as: UTF8.self)
            #expect(file.hasSuffix(".sst") && library.contains("rocksdb_version=7."))
        }
        scratch = try ScratchDirectory.released("0.2.0/queue-debian-13")
        let report = try RocksQueue.repair(directory: scratch.store, now: Sample.start)
        #expect(report.messages == 20 && report.isComplete && report.damages == [])
        #expect(try Self.formats(scratch) == [5])
    }

    @Test("damage to a table of format 6 is found, in its footer too")
    func formatSixDamaged() throws {
        let names = try ScratchDirectory.released("0.2.0/queue-debian-13").files
        for table in names where table.hasSuffix(".sst") {
            for place in [3, -20, -42, -46] {
                let scratch = try ScratchDirectory.released("0.2.0/queue-debian-13")
                var octets = try ScratchDirectory.read(scratch.store + "/" + table)
                octets[(place + octets.count) % octets.count] ^= 1
                ScratchDirectory.write(octets, to: scratch.store + "/" + table)
                #expect(try RocksQueue.verify(directory: scratch.store).findings.map(\.file) == [table])
            }
        }
    }
}
