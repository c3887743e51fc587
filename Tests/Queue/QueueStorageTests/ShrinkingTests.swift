import MailValues
import QueueEngine
import StoreFiles
import Testing
import Threads

@testable import QueueStorage

@Suite struct ShrinkingTests {
    @Test("it is quiet when less than the limit was written since the last look, and not known at the first")
    func knowsQuiet() {
        let begin = ContinuousClock.now
        var pace = ShrinkPace(quietOctets: 100)
        let looks: [(second: Int, written: Int, isQuiet: Bool)] = [
            (0, 5_000, false), (10, 6_000, true), (20, 7_001, false), (21, 7_001, true), (22, 7_101, true),
            (22, 7_101, false),
        ]
        for look in looks {
            #expect(
                pace.isQuiet(written: look.written, at: begin + .seconds(look.second)) == look.isQuiet,
                "second \(look.second)")
        }
    }

    @Test("space is looked for after an opening, and then when a quarter of the messages was removed")
    func knowsWhenDue() {
        var pace = ShrinkPace(quietOctets: 100)
        #expect(pace.isDue(removed: 0, waiting: 1_000))
        pace.isDone(removed: 50)
        let cases: [(removed: Int, waiting: Int, isDue: Bool)] = [
            (50, 0, false), (51, 0, true), (149, 300, false), (150, 300, true), (10_050, 90_000, false),
        ]
        for each in cases {
            #expect(pace.isDue(removed: each.removed, waiting: each.waiting) == each.isDue, "\(each)")
        }
    }

    @Test("a rewrite that frees an eighth is worthwhile only if the disk is small")
    func weighsCostAgainstFreeSpace() {
        let cases: [(garbage: Int, free: Int, isWorthwhile: Bool)] = [
            (0, 0, false), (99, 0, false), (100, 5_000, true), (100, 5_050, false), (266, 1 << 40, false),
            (267, 1 << 40, true),
        ]
        for each in cases {
            let use = ContentUse(stored: 800, garbage: each.garbage, files: 8, tables: [])
            #expect(use.isWorthwhile(freeOctets: each.free) == each.isWorthwhile, "\(each)")
        }
    }

    @Test("what is written anew at once has space beside the old files, however full the disk is")
    func fitsSpace() {
        func table(_ key: UInt8, _ entries: Int) -> ContentUse.Table {
            ContentUse.Table(first: [key], last: [key], entries: entries)
        }
        // Of 350 octets in 11 files, 112 are needed.
        let cases: [(entries: [Int], space: Int, files: Int)] = [
            ([10], 112, 11), ([10], 200, 11), ([10], 111, 10), ([10], 16, 1), ([10], 5, 0), ([10], 0, 0),
            ([10], -7, 0), ([10, 10], 112, 11), ([10, 10], 56, 5), ([10, 10, 10, 10], 56, 11),
            ([10, 10, 10, 10], 28, 5), ([1, 99], 3, 11), ([0], 112, 11), ([0], 56, 5),
        ]
        for each in cases {
            let tables = each.entries.enumerated().map { table(UInt8($0.offset), $0.element) }
            let use = ContentUse(stored: 350, garbage: 238, files: 11, tables: tables)
            #expect(use.filesToEmpty(by: tables[0], space: each.space) == each.files, "\(each)")
        }
        let unneeded = ContentUse(stored: 350, garbage: 350, files: 11, tables: [table(1, 1)])
        #expect(unneeded.filesToEmpty(by: unneeded.tables[0], space: 1) == 11)
    }

    @Test("deleting mail from an almost full disk starts no compaction that fills it")
    func cutoffFitsSpace() {
        let cases = [(0, 0, 0), (20, 99, 5), (20, 5, 5), (20, 2, 2), (20, 0, 0), (4000, 3, 3), (4000, 2, 1)]
        for (files, space, rewritten) in cases {
            #expect(Int(ContentUse.ageCutoff(files: files, atMost: space) * Double(files)) == rewritten)
        }
    }

    @Test("what was written anew before an interruption is not written once more after it")
    func goesOn() {
        let tables = (UInt8(0)..<4).map { ContentUse.Table(first: [$0, 0], last: [$0, 9], entries: 1) }
        var pace = ShrinkPace(quietOctets: 100)
        #expect(tables.filter(pace.isLeft).count == 4)
        pace.rewrote(tables[0], wholly: true)
        pace.rewrote(tables[1], wholly: false)
        #expect(tables.filter(pace.isLeft) == Array(tables[2...]))
        pace.rewrote(tables[3], wholly: true)
        let isWhole = pace.rewroteAll()
        #expect(!isWhole, "one table had space for a part only")
        #expect(tables.filter(pace.isLeft).count == 4)
        pace.rewrote(tables[3], wholly: true)
        let isWholeNow = pace.rewroteAll()
        #expect(isWholeNow)
        pace.rewrote(tables[3], wholly: true)
        pace.isDone(removed: 1)
        #expect(tables.filter(pace.isLeft).count == 4)
    }

    @Test("once background work is ended no merge waits for it, and all messages stay")
    func endsBackgroundWork() throws {
        let scratch = ScratchDirectory()
        var queue = try RocksQueue.openSample(scratch)
        defer { queue.close() }
        for number in 0..<20 {
            #expect(queue.commitAndWait([.accept(Sample.message(number))]).isSuccess)
        }
        _ = try queue.database.read { (database) throws(DatabaseError) in
            database.endBackgroundWork()
            #expect(throws: DatabaseError.self) { try database.flush(.envelope) }
            database.rewriteContents(from: [0], to: [0xFF])
        }
        queue.close()
        queue = try RocksQueue.openSample(scratch)
        #expect(try queue.all().map(\.id) == (0..<20).map(Sample.id))
    }

    @Test(
        "the space of removed messages comes back by itself, and the others stay whole",
        arguments: [false, true])
    func givesBack(_ reopened: Bool) throws {
        let scratch = ScratchDirectory()
        func open() throws -> RocksQueue {
            try RocksQueue.openSample(scratch) {
                $0.contentBufferOctets = 1 << 20
                $0.shrinkPause = .milliseconds(20)
                $0.quietOctetsPerSecond = .max >> 40
            }
        }
        var queue = try open()
        defer { queue.close() }
        let count = 600
        for number in 0..<count {
            #expect(queue.commitAndWait([.accept(Sample.message(number, octets: 16 << 10))]).isSuccess)
        }
        let kept = (0..<count).filter { $0 % 10 >= 7 }
        for number in 0..<count where number % 10 < 7 {
            let removal = QueueChange.remove(Sample.id(number), chunkCount: 0, recipientCount: 1)
            #expect(queue.commitAndWait([removal]).isSuccess)
        }
        if reopened {
            queue.close()
            queue = try open()
        }
        // It began with more than three times as much; what is left may be as much again, and no more is written anew for it.
        let mail = kept.count * 16 << 10
        let end = ContinuousClock.now + .seconds(60)
        while !(mail...(mail * 2)).contains(queue.statistics.blobOctets), ContinuousClock.now < end {
            Semaphore().wait(atMost: .milliseconds(20))
        }
        #expect((mail...(mail * 2)).contains(queue.statistics.blobOctets))
        #expect(try queue.all().map(\.id) == kept.map(Sample.id))
        for number in kept {
            #expect(
                try queue.contentPiece(Sample.id(number), number: 0)
                    == Sample.content(number, octets: 16 << 10))
        }
    }
}
