import AdminProtocol
import AdminSupport
import MailValues
import Testing

@testable import chappe

@Suite("API values in tables")
struct DisplayTests {
    @Test(
        "SINCE shows the age of an order, unless its number is not a past time",
        arguments: [
            (CommandRun.now.milliseconds - 60_000, "1m"), (CommandRun.now.milliseconds + 1, "-"), (1, "-"),
        ])
    func since(_ number: Int64, _ shown: String) {
        let order = OrderRow(number: UInt64(number), by: "anna", reason: "x", isLifted: false, expires: nil)
        let row = BlockRow(
            subject: "192.0.2.1/32", consequence: .refuse, origins: [], since: nil, evidence: [], order: order
        )
        let line = HostListCommand.table([row], now: CommandRun.now).lines(withHeaders: false)[0]
        #expect(line.split(separator: " ").suffix(3).map(String.init) == [shown, "-", "x"])
    }

    @Test("the action `act` is shown as `block`")
    func action() {
        let row = VerdictRow(
            fingerprint: "body:00", consequence: .act, origins: [], seen: 0, first: nil, heldMessages: 0,
            order: nil, revocation: nil)
        #expect(CampaignPage.lines(row, now: CommandRun.now)[1].hasPrefix("action: block;"))
        let table = CampaignPage.table([row], wide: false, now: CommandRun.now)
        #expect(table.lines(withHeaders: false)[0].contains(" block "))
    }

    @Test(
        "a hold names its operator",
        arguments: [
            ("operator:0", "operator (root)"), ("operator:1000", "operator (uid 1000)"),
            ("restore", "restore"),
        ])
    func hold(_ by: String, _ shown: String) async throws {
        let backend = FakeBackend.holding(1, state: .held)
        backend.with { $0.entries[0].hold = .init(by: by, reason: "check", since: Moment(CommandRun.now)) }
        let run = try await CommandRun.of(["queue", "ls", "-o", "wide"], backend)
        #expect(run.output.contains("\(shown): check"), "\(run.output)")
    }
}
