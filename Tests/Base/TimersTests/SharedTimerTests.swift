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

    @Test("a pause ends by itself, or when its task is cancelled")
    func ends() async {
        let long = Task { await SharedTimer.pause(about: .seconds(Int64.max)) }
        #expect(await SharedTimer.pause(about: .milliseconds(1)))
        long.cancel()
        #expect(await !long.value)
    }
}
