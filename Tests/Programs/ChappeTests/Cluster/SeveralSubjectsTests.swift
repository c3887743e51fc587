import AdminProtocol
import AdminSupport
import Campaigns
import Cryptography
import Glibc
import MailValues
import Membership
import Testing

@testable import chappe

private let first = "body:" + String(repeating: "3f", count: 32)
private let second = "body:" + String(repeating: "4a", count: 32)

@Suite("chappe, one command for several subjects, and for a node alone")
struct SeveralSubjectsTests {
    @Test(
        "each of several is ordered; one that makes no sense costs the others nothing",
        arguments: [
            (
                ["host", "block", "198.51.100.7", "account", "anna", "2001:db8::/48", "--reason", "x"], 3,
                Outcome.ok
            ),
            (["host", "release", "198.51.100.7", "example.org", "192.0.2.1"], 2, .partial),
            (["host", "release", "198.51.100.7", "198.51.100.7"], 1, .ok),
            (["verdict", "add", first, second, "--reason", "x", "--ttl", "1d"], 2, .ok),
            (["verdict", "add", first, "body:3f", "--reason", "x", "--ttl", "1d"], 1, .partial),
            (["verdict", "revoke", first, second], 2, .ok),
        ])
    func several(_ arguments: [String], _ count: Int, _ outcome: Outcome) async throws {
        try await ClusterOfTwo.with { two in
            let block = BlockRow(
                subject: "198.51.100.7/32", consequence: .refuse, origins: ["relay-1"], since: nil,
                evidence: [],
                order: nil)
            two.cluster.with { $0.blocks = [block] }
            let run = try await two.run(arguments)
            #expect(run.outcome == outcome, "\(run.errors)")
            #expect(try two.orders.count == count)
            #expect(run.errors.isEmpty == (outcome == .ok), "\(run.errors)")
        }
    }

    @Test("as JSON each has a row, with the order or what was wrong")
    func rows() async throws {
        try await ClusterOfTwo.with { two in
            let run = try await two.run(["host", "release", "198.51.100.7", "example.org", "-o", "jsonl"])
            let lines = run.output.split(separator: "\n")
            #expect(lines.count == 2 && lines[0].contains("\"order\":{"), "\(run.output)")
            #expect(lines.last?.contains("\"problem\":") == true, "\(run.output)")
        }
    }

    @Test(
        "no order lasts longer than members accept, and none is given if one of its parts would be refused",
        arguments: [
            ["host", "block", "198.51.100.7", "--reason", "x", "--for", "4000d"],
            ["host", "release", "198.51.100.7", "--for", "4000d"],
            ["host", "block", "198.51.100.7", "--reason", "x", "--for", "0"],
            ["verdict", "add", first, "--reason", "x", "--ttl", "4000d"],
            ["verdict", "revoke", first, "--ttl", "4000d"],
            ["verdict", "revoke", "--origin", "relay-2", "--ttl", "4000d"],
        ])
    func tooLong(_ arguments: [String]) async throws {
        try await ClusterOfTwo.with { two in
            for cluster in [two.cluster.with(\.facts.cluster), nil] {
                two.cluster.with { $0.facts.cluster = cluster }
                let run = try await two.run(arguments)
                #expect(run.outcome == .usage && run.errors.contains("3650d"), "\(run.errors)")
                #expect(try two.orders.isEmpty && two.cluster.with(\.localOrders).isEmpty)
            }
            let longest = try await two.run(["host", "release", "198.51.100.7", "--for", "3650d"])
            #expect(longest.outcome == .ok, "\(longest.errors)")
        }
    }

    @Test(
        "a node in no cluster takes blocks and verdicts without a key",
        arguments: [
            (
                ["host", "block", "198.51.100.7", "--reason", "x", "--for", "2h"],
                LocalOrderRequest.Kind.block,
                "198.51.100.7/32", false, 7200
            ),
            (["host", "release", "account", "Anna"], .block, "account anna", true, nil),
            (["verdict", "add", first, "--reason", "x", "--ttl", "1d"], .verdict, first, false, 86_400),
            (["verdict", "revoke", first], .revocation, first, false, 86_400),
        ] as [([String], LocalOrderRequest.Kind, String, Bool, Int?)])
    func alone(
        _ arguments: [String], _ kind: LocalOrderRequest.Kind, _ subject: String, _ isLifted: Bool,
        _ seconds: Int?
    ) async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with { $0.facts.cluster = nil }
            let run = try await CommandRun.of(
                arguments + ["--operator-key", "/nonexistent"], cluster: two.cluster)
            #expect(run.outcome == .ok, "\(run.errors)")
            let order = try #require(two.cluster.with(\.localOrders).first)
            #expect(order.kind == kind && order.subject == subject && order.seconds == seconds)
            #expect((order.isLifted ?? false) == isLifted && order.by?.isEmpty == false)
        }
    }

    @Test("ids that name no message or several are reported, and the others are changed")
    func queue() async throws {
        let backend = FakeBackend.holding(5)
        let id = backend.with { $0.entries[0].id }
        let run = try await CommandRun.of(["queue", "hold", id, "01JC", "01JD", "--reason", "x"], backend)
        #expect(run.outcome == .partial)
        #expect(run.output == "held 1 message\n", "\(run.output)")
        #expect(run.errors.contains("5 messages begin with 01JC"), "\(run.errors)")
        #expect(run.errors.contains("no matching message has an id that begins with 01JD"), "\(run.errors)")
        #expect(backend.actions.count == 1)
    }
}

@Suite("chappe verdict add --file, of a message within a message")
struct EnclosedSpamTests {
    private static let spam = String(repeating: "Dear customer, your parcel waits for you!\n", count: 4)
    private static let words = String(repeating: "Please look at what came to me this morning.\n", count: 4)

    /// As a mail program forwards it "as attachment".
    private static func forwarded(_ part: String) -> String {
        "Subject: Fwd\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\n\(words)\n--b\n\(part)\n--b--\n"
    }

    private static let plain = "Subject: Your parcel\n\n\(spam)"

    private func fingerprints(
        _ text: String, _ options: [String] = []
    ) throws -> (prints: [String], output: String) {
        let path = "/tmp/chappe-message-\(UInt64.random(in: 0 ... .max))"
        defer { unlink(path) }
        let file = try #require(fopen(path, "w"))
        fputs(text, file)
        fclose(file)
        let run = try CommandRun.here(
            ["verdict", "add", "--file", path, "--reason", "x", "--ttl", "3d", "--dry-run"] + options)
        #expect(run.outcome == .ok, "\(run.errors)")
        return (
            run.output.split(separator: "\n").map(String.init).filter { Fingerprint($0) != nil }, run.output
        )
    }

    @Test(
        "the enclosed message is known by what it is known by when it comes itself",
        arguments: [
            "Content-Type: message/rfc822\n\n",
            "Content-Type: message/rfc822\nContent-Disposition: attachment; filename=\"spam.eml\"\n\n",
        ])
    func enclosed(_ header: String) throws {
        let (wanted, output) = try fingerprints(Self.plain)
        #expect(wanted.count == 1 && !output.contains("using"), "\(output)")
        let (found, said) = try fingerprints(Self.forwarded(header + Self.plain))
        #expect(found == wanted)
        #expect(said.contains("using: the enclosed message (\"Your parcel\")"), "\(said)")
        let (outer, word) = try fingerprints(Self.forwarded(header + Self.plain), ["--outer"])
        #expect(!outer.isEmpty && outer.first != wanted.first)
        #expect(word.contains("using: the outer message itself (\"Fwd\")"), "\(word)")
    }

    @Test("also where a gateway encoded it")
    func encoded() throws {
        let text = String(decoding: Base64.encode(Array(Self.plain.utf8)), as: UTF8.self)
        let part = "Content-Type: message/rfc822\nContent-Transfer-Encoding: base64\n\n\(text)"
        #expect(try fingerprints(Self.forwarded(part)).prints == fingerprints(Self.plain).prints)
    }
}

@Suite("chappe force-leave, in doubt")
struct EvictionDoubtTests {
    struct Case: Sendable, CustomTestStringConvertible {
        var what: String
        var state = MemberRow.State.dead
        var silentSeconds: Int64 = 3600
        var reportAge: Int64?
        /// Further members, and how many of them are silent.
        var others = 0
        var silent = 0
        var refusal: String?
        var testDescription: String { what }
    }

    @Test(
        "who may be alive is evicted only when that is said twice",
        arguments: [
            Case(what: "up", state: .alive, refusal: "it is up (UN)"),
            Case(what: "draining", state: .draining, refusal: "it is up (UD)"),
            Case(what: "just gone", silentSeconds: 12, refusal: "silent for only 12s"),
            Case(what: "heard through others", reportAge: 7, refusal: "its last report is only 7s old"),
            Case(what: "gone for an hour"), Case(what: "left", state: .left, silentSeconds: 0),
            Case(what: "one of two, the other of which is this node"),
            Case(what: "most of three are silent", others: 1, silent: 1, refusal: "probably cut off itself"),
            Case(what: "half of four are silent", others: 2, silent: 1),
            Case(what: "all of five are silent", others: 3, silent: 3, refusal: "4 of the 4 other members"),
        ])
    func doubt(_ sample: Case) async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with { state in
                state.list.members[1].state = sample.state
                state.list.members[1].silentSince = Moment(CommandRun.now - .seconds(sample.silentSeconds))
                state.list.members[1].load?.ageSeconds = sample.reportAge
                for number in 0..<sample.others {
                    var row = state.list.members[0]
                    (row.isSelf, row.name, row.node) = (false, "other-\(number)", "\(number)")
                    row.state = number < sample.silent ? .dead : .alive
                    state.list.members.append(row)
                }
            }
            let arguments = ["force-leave", "relay-2", "--reason", "burnt", "--yes"]
            let run = try await two.run(arguments)
            if let refusal = sample.refusal {
                #expect(run.outcome == .refused && run.errors.contains(refusal), "\(run.errors)")
                #expect(run.errors.contains("--even-if-alive"), "\(run.errors)")
                #expect(try two.orders.isEmpty)
                #expect(try await two.run(arguments + ["--even-if-alive"]).outcome == .ok)
            } else {
                #expect(run.outcome == .ok, "\(run.errors)")
            }
            #expect(try two.orders.count == 1)
        }
    }
}
