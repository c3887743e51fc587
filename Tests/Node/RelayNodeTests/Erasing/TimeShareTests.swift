import Testing

@testable import RelayNode

@Suite("The time that erasing may take")
struct TimeShareTests {
    @Test(
        "endless passes get their share of a day, and a quiet time saves up only one burst",
        arguments: [1, 60])
    func share(seconds: Int) {
        let (day, pass) = (Duration.seconds(86_400), Duration.seconds(seconds))
        var (time, now) = (TimeShare(), ContinuousClock.now)
        for _ in 0..<2 {
            #expect(time.rest(at: now) == .zero)
            let end = now + day
            var worked = Duration.zero
            while now < end {
                time.add(from: now, to: now + pass)
                worked += pass
                now += pass + time.rest(at: now + pass)
            }
            let extra = worked - day / TimeShare.divisor
            #expect(extra >= TimeShare.burst && extra <= TimeShare.burst + pass)
            now += day
        }
    }
}
