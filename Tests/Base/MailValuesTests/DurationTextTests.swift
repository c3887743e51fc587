import MailValues
import Testing

@Suite("Durations as people write them")
struct DurationTextTests {
    @Test(
        "numbers with units are read, the largest unit first",
        arguments: [
            ("90s", .seconds(90)), ("1h30m", .seconds(5400)), ("1w", .seconds(604_800)),
            ("500ms", .milliseconds(500)),
            ("1d12h", .seconds(129_600)), ("0s", .zero),
        ] as [(String, Duration)])
    func reads(_ text: String, _ duration: Duration) { #expect(Duration(written: text) == duration) }

    @Test(
        "anything else is no duration",
        arguments: [
            "", "30", "h", "30m1h", "1h1h", "1.5h", "-1m", "1 h", "1y", "101w5000000d",
            "99999999999999999999s",
        ])
    func refuses(_ text: String) { #expect(Duration(written: text) == nil) }
}
