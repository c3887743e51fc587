import AdminClient
import AdminProtocol
import AdminSupport
import HostProfiles
import HostWatch
import MailValues
import Synchronization
import Testing

@testable import chappe

@Suite("chappe host release, of a sender that is not restricted")
struct SenderReleaseTests {
    private static let part = "anna@example.org via 10.0.0.25"

    /// `10.0.0.40` is held, and `10.0.0.7` was released before. Returns the requests to `hosts/…` too.
    private static func release(_ words: [String], _ two: ClusterOfTwo) async throws -> (CommandRun, [String])
    {
        let changes = Mutex<[String]>([])
        let reading = [
            Routes.hosts.answer { _ in
                HostList(mode: "on", hosts: [row("10.0.0.40"), row(part)])
            },
            Routes.hostProfile.answer { row($0.parameter("sender") ?? "") },
        ]
        let changing = [("lift", Routes.liftHost), ("release", Routes.releaseHost)].map { verb, route in
            route.answer { _ in
                changes.withLock { $0.append(verb) }
                return HostChangeAnswer()
            }
        }
        let arguments = ["host", "release"] + words + ["--operator-key", two.keyFile, "--socket"]
        let run = try await AdminHarness.serving(
            FakeBackend(), cluster: two.cluster, operations: reading + changing
        ) {
            try CommandRun.here(arguments + [$0.path])
        }
        return (run, changes.withLock { $0 })
    }

    private static func row(_ sender: String) -> HostRow {
        var row = HostRow(InsideSender(sender) ?? .account("unknown"))
        if sender == "10.0.0.40" { row.restriction = .hold }
        if sender == "10.0.0.25" { row.restrictedParts = [part] }
        if sender == "10.0.0.7" { row.decidedAt = Moment(CommandRun.now) }
        return row
    }

    @Test(
        "a sender behind a server is released by its name, its address or its server, without an order",
        arguments: [["anna@example.org", "via", "10.0.0.25"], ["Anna@example.org"], ["10.0.0.25"]])
    func behindServer(words: [String]) async throws {
        try await ClusterOfTwo.with { two in
            let (run, changes) = try await Self.release(words, two)
            #expect(run.outcome == .ok && run.output.contains("10.0.0.25 is released"), "\(run)")
            #expect(try changes == ["release"] && two.orders.isEmpty)
        }
    }

    @Test("a repeated release reaches the queues again, lifts the limits, and gives no order")
    func repeated() async throws {
        try await ClusterOfTwo.with { two in
            let (run, changes) = try await Self.release(["10.0.0.7", "--for", "1d"], two)
            #expect(run.outcome == .ok && run.output.hasPrefix("10.0.0.7 was already released"), "\(run)")
            #expect(try changes == ["lift", "release"] && two.orders.isEmpty)
        }
    }

    @Test(
        "a block is ended without a warning, also after an earlier release",
        arguments: ["10.0.0.7/32", "10.0.0.0/24"])
    func blocked(subject: String) async throws {
        try await ClusterOfTwo.with { two in
            let block = BlockRow(
                subject: subject, consequence: .refuse, origins: ["relay-1"], since: nil, evidence: [],
                order: nil)
            two.cluster.with { $0.blocks = [block] }
            let (run, changes) = try await Self.release(["10.0.0.7"], two)
            #expect(try run.errors.isEmpty && changes.isEmpty && two.orders.count == 1, "\(run)")
        }
    }

    @Test(
        "a typing error gives the order, and a warning", arguments: [["10.0.0.4"], ["account", "nobodyy"]])
    func typingError(words: [String]) async throws {
        try await ClusterOfTwo.with { two in
            let (run, _) = try await Self.release(words, two)
            #expect(try run.outcome == .ok && run.output.contains(" is released") && two.orders.count == 1)
            #expect(run.errors.contains("neither blocked nor restricted") && run.errors.contains("10.0.0.40"))
        }
    }
}
