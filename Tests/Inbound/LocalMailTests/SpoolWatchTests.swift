import Glibc
import SmallFiles
import Testing

@testable import LocalMail

@Suite("Watching the spool", .timeLimit(.minutes(10)))
struct SpoolWatchTests {
    @Test("the wait ends with a new file, and not before")
    func newFile() async throws {
        let spool = Spool(path: "/tmp/spool-\(Spool.newName())")
        try #require(mkdir(spool.folder.path, 0o700) == 0)
        defer { for path in [spool.path(of: "a"), spool.folder.path] { remove(path) } }
        let waiting = Task.immediate {
            await spool.waitForChange(from: [])
            return access(spool.path(of: "a"), F_OK) == 0
        }
        close(creat(spool.path(of: "a"), 0o600))
        #expect(await waiting.value)
        await spool.waitForChange(from: [])
    }
}
