import MailValues
import QueueEngine
import Synchronization
import Testing

@testable import QueueStorage
@testable import StoreFiles

/// A disk that fails once. The process dies afterwards, so that only the files tell what became of it.
@Suite(.serialized) struct FailedSyncTests {
    @Test(
        "after a failed sync, what was answered is there at the next start, and what was refused is not",
        arguments: [1, 2, 3, 4, 7, 12], ["refused", "closed", "die"])
    func keepsPromises(_ failing: Int, _ end: String) throws {
        let scratch = ScratchDirectory()
        let (accepted, _, refused) = try Crasher(
            scratch.store, count: 200, end: end, failingSync: failing
        ).run()
        #expect(!refused.isEmpty, "the failure met nobody")
        let queue = try RocksQueue.openSample(scratch)
        defer { queue.close() }
        let present = Set(try queue.all().map { Int($0.id.low) })
        // The first one is removed as soon as it was answered.
        #expect(accepted.subtracting(present).subtracting([0]).isEmpty, "answered, and lost")
        #expect(refused.isDisjoint(with: present), "refused, and there")
        // Whoever was not answered before the end may be there or not.
        #expect(present.subtracting(accepted).count <= 8)
        for number in present {
            for piece in UInt32(0)..<(number % 4 == 3 ? 2 : 1) {
                #expect(
                    try queue.contentPiece(Sample.id(number), number: piece)
                        == Array(repeating: UInt8(truncatingIfNeeded: number), count: 600))
            }
        }
    }
}

@Suite struct StoreHealthTests {
    @Test("a disk error is logged once with its cause, and so is the recovery")
    func logs() {
        let lines = Mutex<[String]>([])
        let health = StoreHealth()
        health.logFailures { line in lines.withLock { $0.append(line) } }
        for _ in 0..<3 { health.fallSick(.full, detail: "No space left") }
        health.recover()
        let logged = lines.withLock { $0 }
        #expect(logged.count == 2)
        #expect(logged.first?.hasPrefix("error: the store cannot write: No space left") == true)
        #expect(logged.last == "the store is open again")
    }

    @Test("the disk counts as slow after two slow writes in a row, until a quick one or a pause")
    func slowWrites() {
        let health = StoreHealth()
        let isSlow = [true, false, true, true, false, true, true].map { isSlowWrite in
            health.setBusy(since: isSlowWrite ? .now - StoreHealth.writeSlow : .now + .seconds(600))
            health.batchWritten(commits: 1, octets: 1, growth: 0, removals: 0)
            return health.slowWrite(now: .now - .seconds(600)) != nil
        }
        #expect(isSlow == [false, false, false, true, false, false, true])
        #expect(health.slowWrite(now: .now + StoreHealth.slowWriteShownFor) == nil)
    }

    @Test("the node hears of a recovery while the store still refuses mail")
    func beforeRecovery() {
        let health = StoreHealth()
        let refusals = Mutex<[Bool]>([])
        health.beforeRecovery { [unowned health] in refusals.withLock { $0.append(health.refusal != nil) } }
        health.fallSick(.full, detail: "No space left")
        health.recover()
        #expect(refusals.withLock { $0 } == [true] && health.isWell)
    }
}

@Suite struct LogWatchTests {
    @Test("a log that another thread began between the sync and the look still bounds what was synced")
    func boundsSynced() throws {
        let scratch = ScratchDirectory()
        var log = LogWatch(try StoreDirectory(scratch.path, create: false))
        let before = log.place
        #expect(before == nil)
        ScratchDirectory.write([1, 2, 3], to: scratch.path + "/000004.log")
        let found = log.look(isSure: false)
        #expect(found == Witness.Note(number: 4, octets: 3))
        ScratchDirectory.write([], to: scratch.path + "/000005.log")
        let missed = log.look(isSure: false)
        let place = log.place
        #expect(missed == nil)
        #expect(place == Witness.Note(number: 5, octets: 0))
    }
}

@Suite struct LogEndTests {
    /// Batches of one change each, in the form that RocksDB writes: header, number, count, octets.
    private func log(_ numbers: [UInt64], octets: Int = 100) -> [UInt8] {
        var log: [UInt8] = []
        for number in numbers {
            var left = withUnsafeBytes(of: number.littleEndian) { [UInt8]($0) } + [1, 0, 0, 0]
            left += [UInt8](repeating: 7, count: octets)
            var isFirst = true
            repeat {
                let space = LogRecord.blockOctets - log.count % LogRecord.blockOctets
                guard space >= LogRecord.headerOctets else {
                    log += [UInt8](repeating: 0, count: space)
                    continue
                }
                let part = Array(left.prefix(space - LogRecord.headerOctets))
                left.removeFirst(part.count)
                let kind: LogRecord.Kind =
                    left.isEmpty ? (isFirst ? .full : .last) : (isFirst ? .first : .middle)
                var crc = CRC32C()
                crc.update(kind.rawValue)
                part.withUnsafeBytes { crc.update($0) }
                log += withUnsafeBytes(of: crc.masked.littleEndian) { [UInt8]($0) }
                log += [UInt8(part.count & 0xFF), UInt8(part.count >> 8), kind.rawValue] + part
                isFirst = false
            } while !left.isEmpty
        }
        return log
    }

    private func end(of log: [UInt8], behind last: UInt64) throws -> (LogEnd?, seen: UInt64) {
        let scratch = ScratchDirectory()
        ScratchDirectory.write(log, to: scratch.path + "/log")
        var seen: UInt64 = 0
        return (try LogEnd.find(in: FileWindow(scratch.path + "/log"), behind: last, &seen), seen)
    }

    @Test(
        "a log ends before the first refused batch, wherever the borders of blocks lie",
        arguments: [1, 100, 5_000, 32_742, 32_743, 32_749, 32_755, 32_756, 40_000, 100_000])
    func findsRefused(_ octets: Int) throws {
        for count in UInt64(1)...6 {
            let kept = log(Array(1...count), octets: octets)
            #expect(try end(of: kept, behind: count) == (nil, count))
            let (found, seen) = try end(of: log(Array(1...(count + 3)), octets: octets), behind: count)
            guard case .refused(let offset) = found else {
                Issue.record("nothing was found behind change \(count)")
                continue
            }
            // Between two batches there may be the rest of a block, too small for a header.
            #expect(offset >= kept.count && offset < kept.count + LogRecord.headerOctets)
            #expect(seen == count)
        }
    }

    @Test("what was not written whole, or lost octets to a bad disk, does not read")
    func findsUnreadable() throws {
        let whole = log([1, 2, 3])
        let second = whole.count / 3
        for cut in (second + 1)..<(2 * second) {
            #expect(try end(of: Array(whole[..<cut]), behind: 3) == (.unreadable(second), 1))
        }
        var holed = whole
        holed.replaceSubrange((second + 20)..<(second + 40), with: [UInt8](repeating: 0, count: 20))
        #expect(try end(of: holed, behind: 3) == (.unreadable(second), 1))
        #expect(
            try end(of: whole + [UInt8](repeating: 0, count: 9_000), behind: 3) == (
                .unreadable(whole.count), 3
            ))
    }
}
