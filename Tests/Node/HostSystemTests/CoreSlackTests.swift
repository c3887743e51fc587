import Testing

@testable import HostSystem

@Suite("The slack of busy cores")
struct CoreSlackTests {
    @Test(
        "it grows to its limit while the cores are busy, and shrinks when they are idle",
        arguments: [true, false])
    func course(isMachine: Bool) {
        var (slack, use) = (CoreSlack(), CoreSlack.Use())
        func next(idlePercent: Int, after time: Duration = CoreSlack.interval) -> Double {
            use.all += time
            use.idle += time * idlePercent / 100
            let half = CoreSlack.Use(all: use.all, idle: use.all / 2)
            let sample = isMachine ? CoreSlack.Sample(node: half, machine: use) : CoreSlack.Sample(node: use)
            return slack.value(at: use.all) { sample } / .milliseconds(1)
        }
        #expect([0, 9, 10, 15, 9, 0, 0].map { next(idlePercent: $0) } == [5, 10, 10, 10, 20, 40, 40])
        #expect((0..<4).map { _ in next(idlePercent: 16) } == [20, 10, 5, 0])
        #expect(
            (0..<6).map { _ in next(idlePercent: 0, after: CoreSlack.interval / 2) } == [0, 5, 5, 10, 10, 20])
        #expect(next(idlePercent: 50, after: .seconds(1)) == 0)
    }

    @Test("busy neighbours alone give no slack", arguments: [(24, false), (25, true)])
    func neighbours(ownPercent: Int, isBusy: Bool) {
        let node = CoreSlack.Use(all: .seconds(100), idle: .seconds(100 - ownPercent))
        let sample = CoreSlack.Sample(node: node, machine: CoreSlack.Use(all: .seconds(100)))
        #expect(sample.idlePercent(since: CoreSlack.Sample()) == (isBusy ? 0 : 76))
    }

    @Test("only the unused part of a quota of 2.5 cores is idle", arguments: [(230, 8.0), (245, 2.0)])
    func quota(usedSeconds: Int, idlePercent: Double) {
        let files = ["/proc/self/cgroup": "0::/", "/sys/fs/cgroup/cpu.max": "250000 100000\n"]
        let cores = Cores(online: 8) { files[$0] ?? "" }
        #expect(
            CoreSlack.use(of: cores, in: .seconds(100), used: .seconds(usedSeconds)).idlePercent
                == idlePercent)
    }

    @Test("waiting for the disk and niced work count as idle, and guests count once")
    func machine() {
        let use = CoreSlack.use(inStat: "cpu  100 200 400 800 1600 0 3200 6400 50 50\ncpu0 1 1 1 1 1 1 1 1\n")
        #expect(use.all == .seconds(127) && use.idle == .seconds(26))
    }

    @Test("a machine without figures is never busy", arguments: ["", "cpu  1 2 3 4\ncpu0 1 2 3 4", "cpu x"])
    func hidden(text: String) { #expect(CoreSlack.use(inStat: text).idlePercent == 100) }
}
