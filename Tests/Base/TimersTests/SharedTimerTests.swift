import Testing

@testable import Timers

@Suite("Shared timer", .timeLimit(.minutes(10)))
struct SharedTimerTests {
    @Test(
        "pauses that end at about the same time end together",
        arguments: [(500, 9_510), (1_000, 8_600), (1_000, 9_400), (5_000, 5_300)])
    func together(milliseconds: Int, start: Int) {
        #expect(
            SharedTimer.end(of: .milliseconds(milliseconds), from: UInt64(start) * 1_000_000)
                == 10_000_000_000)
    }

    @Test(
        "a timeout is never early, and at most a sixteenth or 50 ms late",
        arguments: [
            (160, 1, 170), (160, 10, 170), (2_000, 1, 2_050), (2_000, 50, 2_050), (30_000, 51, 30_100),
        ])
    func timeouts(milliseconds: Int, start: Int, end: Int) {
        let found = SharedTimer.end(notBefore: .milliseconds(milliseconds), from: UInt64(start) * 1_000_000)
        #expect(found == UInt64(end) * 1_000_000)
    }

    @Test("only the earliest deadline has a timer, and a removed one never gets a timer")
    func earliest() {
        var deadlines = Deadlines()
        let latches = (0..<4).map { _ in Latch() }
        let added = zip(latches, [20, 30, 40, 10]).map { deadlines.add($0, at: $1) }
        #expect(added.map(\.needsTimer) == [true, false, false, true])
        deadlines.remove(added[1].place)
        for (now, index, next): (UInt64, Int, UInt64?) in [(10, 3, nil), (25, 0, 40), (40, 2, nil)] {
            let (due, timer) = deadlines.timerFired(at: now)
            #expect(due.map(ObjectIdentifier.init) == [ObjectIdentifier(latches[index])])
            #expect(timer == next)
        }
        let later = deadlines.add(Latch(), at: 50)
        #expect(later.place == added[1].place && later.needsTimer)
    }

    @Test("a pause ends by itself, or when its task is cancelled")
    func ends() async {
        let long = Task { await SharedTimer.pause(about: .seconds(Int64.max)) }
        #expect(await SharedTimer.pause(about: .milliseconds(1)))
        long.cancel()
        #expect(await !long.value)
    }
}
