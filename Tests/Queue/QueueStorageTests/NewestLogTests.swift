import Glibc
import Testing

@testable import QueueStorage

@Suite struct NewestLogTests {
    let scratch = ScratchDirectory()

    private func create(_ names: String...) {
        for name in names { ScratchDirectory.write([], to: scratch.path + "/" + name) }
    }

    @Test("new logs are found without listing the folder again, unless the newest has gone")
    func follows() throws {
        create("000004.log")
        var log = NewestLog(try StoreDirectory(scratch.path, create: false))
        var names = [log.name()]
        create("999999.log", "1000000.log", "1000001.sst", "000005.log", "operators-notes.log")
        names += [log.name(), log.name()]
        let listings = log.listingCount
        unlink(scratch.path + "/1000000.log")
        names.append(log.name())
        #expect(names == ["000004.log", "1000000.log", "1000000.log", "999999.log"])
        #expect(listings == 1)
    }

    @Test("a log is found after more new files than the kernel reports by default")
    func overflow() throws {
        create("000004.log")
        var log = NewestLog(try StoreDirectory(scratch.path, create: false))
        var names = [log.name()]
        for number in 0...16_384 {
            let path = scratch.path + "/\(number).index"
            try #require(link(scratch.path + "/000004.log", path) == 0 && unlink(path) == 0)
        }
        create("000005.log")
        names.append(log.name())
        #expect(names == ["000004.log", "000005.log"])
    }
}
