import Campaigns
import Cryptography
import Dispatch
import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Intake

final class ScriptedJudge: MessageJudge {
    let name = "the test scanner"
    private let script: @Sendable (ReceivedMessage, inout Judgement) async throws -> Void
    private let executor: (any TaskExecutor)?

    init(
        on executor: (any TaskExecutor)? = nil,
        _ script: @escaping @Sendable (ReceivedMessage, inout Judgement) async throws -> Void
    ) {
        (self.executor, self.script) = (executor, script)
    }

    func makeExecutor() -> (any TaskExecutor)? { executor }

    func judge(_ message: ReceivedMessage) async -> Judgement {
        var judgement = Judgement()
        do { try await script(message, &judgement) } catch { Issue.record(error) }
        return judgement
    }
}

private final class JudgeExecutor: TaskExecutor {
    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        DispatchQueue.global().async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}

@Suite("A judge at the end of data")
struct MessageJudgeTests {
    private static let sizes = [100, 1_100_000]

    private static func message(_ bodyOctets: Int, header: String = "Subject: x\r\n\r\n") -> [UInt8] {
        let line = String(repeating: "x", count: 98) + "\r\n"
        return Array((header + String(repeating: line, count: bodyOctets / 100) + "end\r\n").utf8)
    }

    private static func octets(of message: ReceivedMessage) throws -> [UInt8] {
        try (0..<message.original.pieceCount).flatMap { try message.original.piece($0) }
    }

    private static func digest(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(SHA256.digest(of: octets)), as: UTF8.self)
    }

    private func send(_ content: [UInt8], to fixture: IntakeFixture) async -> Answer? {
        let guest = fixture.guest()
        guest.hello()
        if let answer = guest.send(content.pieces(of: 64 * 1024)) { return answer }
        await guest.workUntilAnswered()
        return guest.lastAnswer
    }

    @Test("a judge that has an executor runs there, also for a small message")
    func ownExecutor() async {
        let executor = JudgeExecutor()
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge(on: executor) { _, judgement in
                let isOwn = withUnsafeCurrentTask {
                    $0?.unownedTaskExecutor == executor.asUnownedTaskExecutor()
                }
                judgement.tags = [AddedField("X-Own", "\(isOwn)")]
            }
        }
        let guest = fixture.guest()
        guest.runsTasks = true
        guest.hello()
        guest.send([Self.message(100)])
        await guest.workUntilAnswered()
        #expect(fixture.onlyContent?.hasPrefix("X-Own: true") == true && fixture.isClean)
    }

    @Test("the event loop runs the judge only for a small message", arguments: [-600, 600])
    func onLoop(excess: Int) async throws {
        let ranOnLoop = Mutex<Bool?>(nil)
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge { _, judgement in
                await Task.yield()
                let hasLoop = withUnsafeCurrentTask { $0?.unownedTaskExecutor != nil }
                ranOnLoop.withLock { $0 = hasLoop }
                judgement.tags = [AddedField("X-Judged", "yes")]
            }
        }
        let guest = fixture.guest()
        guest.runsTasks = true
        guest.hello()
        guest.send([Self.message(Examination.onLoopOctetsMost + excess)])
        await guest.workUntilAnswered()
        #expect(ranOnLoop.withLock { $0 } == (excess < 0))
        #expect(fixture.onlyContent?.hasPrefix("X-Judged: yes") == true && fixture.isClean)
    }

    @Test(
        "a message, also one over 1 MiB, gets a header line that is known only after its last octet",
        arguments: sizes)
    func lateHeader(size: Int) async throws {
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge {
                $1.tags = [AddedField("X-Digest", Self.digest(try Self.octets(of: $0)))]
            }
        }
        let content = Self.message(size)
        #expect(await send(content, to: fixture)?.text != nil)
        let envelope = try #require(fixture.feed.arrived.first)
        let pieces = try #require(fixture.queue.contents.pieces[envelope.id])
        let stored = pieces.flatMap { $0 }
        #expect(stored.starts(with: "X-Digest: \(Self.digest(content))\r\nReceived: ".utf8))
        #expect(Self.digest(Array(stored[envelope.head.sizeOctets...])) == Self.digest(content))
        #expect(envelope.sizeOctets == stored.count)
        #expect(envelope.chunkCount == (size > 1 << 20 ? 6 : 0))
        #expect(
            String(decoding: pieces[0], as: UTF8.self).contains("Subject: x\r\n\r\n"), "reports read piece 0")
        #expect(fixture.isClean)
    }

    @Test("it reads the original octets, and the queue gets the edited ones", arguments: sizes, ["\r\n", ""])
    func original(size: Int, blankLine: String) async throws {
        let content = Self.message(
            size, header: "From root today\r\nBcc: b@example.net\r\nTo: root\r\n" + blankLine)
        let fixture = IntakeFixture {
            $0.kind = .inside
            $0.judge = ScriptedJudge {
                $1.tags = [AddedField("X-Digest", Self.digest(try Self.octets(of: $0)))]
            }
        }
        #expect(await send(content, to: fixture)?.text != nil)
        let envelope = try #require(fixture.feed.arrived.first)
        let stored = try #require(fixture.queue.contents.pieces[envelope.id]).flatMap { $0 }
        #expect(stored.starts(with: "X-Digest: \(Self.digest(content))\r\n".utf8))
        let edited = Self.message(size, header: "To: root@relay.example.test\r\n\r\n")
        #expect(Self.digest(Array(stored[envelope.head.sizeOctets...])) == Self.digest(edited))
    }

    @Test(
        "a refusal names the id, and the ledger has a bounded list of findings that adds up", arguments: sizes
    )
    func refusal(size: Int) async throws {
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge { _, judgement in
                let weak = Judgement.Finding(
                    rule: "weak", weight: 0.1, evidence: String(repeating: "e", count: 5000))
                judgement.findings = Array(repeating: weak, count: 100)
                judgement.findings.append(.init(rule: "virus", weight: 9, evidence: "EICAR"))
                judgement.refusal = Reply(550, nil, "Virus found")
            }
        }
        let answer = await send(Self.message(size), to: fixture)
        let line = try #require(fixture.queue.contents.ledger.values.first?.first)
        #expect(answer == .refuse(Reply(550, nil, "Virus found (id \(line.id))")))
        let text = String(decoding: line.line, as: UTF8.self)
        #expect(text.contains(#""score":"19.0","findings":["virus 9.0: EICAR","#))
        #expect(text.contains("others 6.9: 69 more findings"))
        #expect(line.line.count < Judgement.findingsRecordedMost * Judgement.findingOctetsLongest + 1000)
        #expect(fixture.events.lines.last == text)
        #expect(fixture.isClean && fixture.queue.contents.envelopes.isEmpty)
    }

    @Test("a head over the limit defers the message", arguments: [false, true])
    func headLimit(isOver: Bool) async {
        let tag = AddedField("X-Long", String(repeating: "x", count: 990))
        let count = Envelope.Head.octetsLongest / tag.octets.count + (isOver ? 1 : 0)
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge { $1.tags = Array(repeating: tag, count: count) }
        }
        #expect(await send(Self.message(100), to: fixture)?.refusalCode == (isOver ? 451 : nil))
        #expect(fixture.isClean && fixture.feed.arrived.isEmpty == isOver)
    }

    @Test("the listener, the judge, a campaign and a restriction each keep their hold")
    func holds() async {
        let gate = StubGate()
        gate.think(verdict: CampaignOpinion(.hold, nil, isOrder: false, reason: "reported"))
        let fixture = IntakeFixture {
            $0.gate = gate
            $0.verdicts = .hold
            $0.holdsMessages = true
            $0.judge = ScriptedJudge {
                $1.holds = [Envelope.Hold(by: "filter", reason: "score", since: $0.receivedAt)]
            }
        }
        fixture.flow.restrictions.set { [Envelope.Hold(by: "list", reason: "listed", since: $0.acceptedAt)] }
        #expect(await send(Self.message(100), to: fixture)?.text != nil)
        #expect(
            fixture.feed.arrived.first?.holds.map(\.by) == ["listener:door", "filter", "list", "verdict:"])
    }

    @Test(
        "a timeout or a disconnect cancels it, and its late result is ignored", arguments: sizes,
        [false, true])
    func cancelled(size: Int, timesOut: Bool) async {
        let fixture = IntakeFixture {
            $0.judge = ScriptedJudge { _, _ in while !Task.isCancelled { await Task.yield() } }
        }
        let guest = fixture.guest()
        guest.hello()
        #expect(guest.send(Self.message(size).pieces(of: 64 * 1024)) == nil)
        #expect(fixture.budget.inUse > 0)
        if timesOut { guest.withdraw() } else { guest.session.disconnected() }
        while fixture.budget.inUse > 0 {
            guest.work()
            await Task.yield()
        }
        #expect(guest.lastAnswer?.refusalCode == (timesOut ? 451 : nil))
        #expect(
            fixture.events.lines.contains { $0.contains("timed out waiting for the test scanner") }
                == timesOut)
        #expect(fixture.isClean && fixture.queue.contents.envelopes.isEmpty)
    }

    @Test("without a judge the commit starts at once, and a disconnect does not undo it")
    func withoutJudge() {
        let fixture = IntakeFixture { $0.chunkOctets = 1024 }
        let guest = fixture.guest()
        guest.hello()
        guest.mail()
        guest.recipient()
        guest.session.beginMessage()
        let content = Self.message(2000)
        _ = guest.session.content(content, asker: guest)
        guest.work()
        #expect(guest.askOnly(.endOfMessage(MessageFacts(sizeOctets: content.count))) == nil)
        #expect(fixture.queue.contents.envelopes.count == 1)
        guest.session.disconnected()
        guest.work()
        #expect(fixture.onlyContent?.hasSuffix("end\r\n") == true && fixture.isClean)
    }
}
