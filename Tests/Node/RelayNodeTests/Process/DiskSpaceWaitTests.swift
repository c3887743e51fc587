import QueueStorage
import Testing

@testable import RelayNode

@Suite("A start on a full disk") struct DiskSpaceWaitTests {
    @Test("it says why it waits once, tells the service manager each time, and says when it goes on")
    func tells() {
        var said: [String] = []
        var told: [String] = []
        var slept: [Duration] = []
        let error = StoreOpenError.noSpace(directory: "/var/lib/chappe/queue", detail: "4 KiB are free")
        var wait = DiskSpaceWait(
            tell: { told.append("\($0) \($1)") }, say: { said.append($0) }, sleep: { slept.append($0) })
        wait.end()
        #expect(said.isEmpty, "whoever never waited has nothing to say")
        for _ in 0..<3 { wait.go(on: error) }
        #expect(said.count == 1 && said[0].contains("/var/lib/chappe/queue: 4 KiB are free"))
        #expect(said[0].contains("starts when enough space is free"))
        #expect(told.count == 3 && slept == Array(repeating: DiskSpaceWait.pause, count: 3))
        #expect(told.allSatisfy { $0.hasSuffix("\(Duration.seconds(300))") }, "as long as any start may take")
        wait.end()
        #expect(said.count == 2)
    }
}
