import Cryptography
import MailValues
import MessageChanges
import MilterAndSpamdProtocols
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

/// Refuses the stages that a test names, and changes each message in the same way.
private struct FixedMilter: MilterSource, MilterSession {
    var refuses: @Sendable (MilterStage) -> Bool = { _ in false }
    var changes: [MilterPacket] = []
    var finish: @Sendable (inout MilterResult) -> Void = { _ in }

    func session(at listener: ListenerName) -> (any MilterSession)? { self }
    func close() {}

    func ask(_ stage: MilterStage, _ client: MilterClient, completion: @escaping @Sendable (Reply?) -> Void) {
        completion(refuses(stage) ? MilterVerdict.rejected : nil)
    }

    func examine(_ message: EditableMessage, id: QueueID, _ client: MilterClient) async -> MilterResult {
        var result = MilterResult(message)
        for change in changes {
            #expect(throws: Never.self) { try result.message.apply(change, options: .all) }
        }
        result.message.finishChanges()
        finish(&result)
        return result
    }
}

@Suite("Intake with a milter")
struct MilterIntakeTests {
    private static func change(_ response: MilterPacket.Response, _ texts: String...) -> MilterPacket {
        MilterPacket(response: response, MilterPacket.texts(texts.map(\.utf8)))
    }

    private func fixture(_ milter: FixedMilter) -> IntakeFixture {
        IntakeFixture { ($0.milters, $0.chunkOctets) = (milter, 1024) }
    }

    private func send(_ fixture: IntakeFixture, lines: Int = 1) async -> Answer? {
        let guest = fixture.guest()
        guest.hello()
        let content = Array(("Subject: x\r\n\r\n" + String(repeating: "old\r\n", count: lines)).utf8)
        guest.send(stride(from: 0, to: content.count, by: 500).map { Array(content[$0...].prefix(500)) })
        await guest.workUntilAnswered()
        guest.work()
        return guest.lastAnswer
    }

    @Test("a refusal reaches the client at each stage, and only the refused recipient is left out")
    func stages() async {
        let strict = fixture(FixedMilter(refuses: { _ in true })).guest()
        #expect(strict.ask(.connection)?.refusalCode == 554)
        #expect(strict.ask(.hello("a.test", isExtended: true))?.refusalCode == 550)
        #expect(strict.mail()?.refusalCode == 550)
        #expect(strict.recipient()?.refusalCode == 503)
        let fixture = fixture(
            FixedMilter(refuses: {
                if case .recipient(let to) = $0 { to.mailbox.localPart == "no" } else { false }
            }))
        let guest = fixture.guest()
        guest.hello()
        guest.mail()
        #expect(guest.recipient("no@example.net")?.refusalCode == 550)
        #expect(guest.recipient("yes@example.net") == .accept)
        guest.session.beginMessage()
        _ = guest.session.content(Array("Subject: x\r\n\r\n".utf8), asker: guest)
        guest.ask(.endOfMessage(MessageFacts(sizeOctets: 14)))
        await guest.workUntilAnswered()
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == ["yes"])
    }

    @Test("edited content is stored with its size and digest", arguments: [1, 1000], [nil, 0, 1, 1000])
    func content(oldLines: Int, newLines: Int?) async throws {
        let body = String(repeating: newLines == nil ? "old\r\n" : "new\r\n", count: newLines ?? oldLines)
        let replacement = newLines == nil ? [] : [MilterPacket(response: .replaceBody, Array(body.utf8))]
        let fixture = fixture(FixedMilter(changes: [Self.change(.addHeader, "X-New", " 1")] + replacement))
        let answer = await send(fixture, lines: oldLines)
        let envelope = try #require(fixture.queue.contents.envelopes.values.first)
        let stored = try #require(fixture.onlyContent)
        #expect(stored.hasSuffix("Subject: x\r\nX-New: 1\r\n\r\n" + body))
        #expect(
            stored.contains(envelope.id.description)
                && answer?.text?.contains(envelope.id.description) == true)
        #expect(envelope.sizeOctets == stored.utf8.count)
        if envelope.chunkCount > 0 {
            #expect(
                envelope.digest == SHA256.digest(of: Array(stored.utf8.dropFirst(envelope.head.sizeOctets))))
        }
        #expect(fixture.isClean)
    }

    @Test(
        "a disclaimer follows the milter's body, and no chunks are left over", arguments: [1, 1000],
        [1, 1000])
    func disclaimer(oldLines: Int, newLines: Int) async {
        let body = String(repeating: "nü\r\n", count: newLines)
        var rule = ChangeRule(name: "r")
        (rule.directions, rule.change.disclaimer) = ([.outgoing], Notice(.disclaimer, text: "Ltd"))
        let fixture = IntakeFixture {
            $0.milters = FixedMilter(changes: [MilterPacket(response: .replaceBody, Array(body.utf8))])
            $0.changes = ChangePolicy(rules: [rule], sealKey: nil) { await $0() }
            $0.chunkOctets = 1024
        }
        _ = await send(fixture, lines: oldLines)
        #expect(fixture.onlyContent?.hasSuffix("\r\n\r\n" + body + "\r\nLtd\r\n") == true)
        #expect(fixture.feed.arrived.map(\.hasEightBit) == [true] && fixture.isClean)
    }

    @Test(
        "a target stays while one of its names is left, and an added alias is expanded",
        arguments: [
            (["info"], ["anna", "carl"]), (["anna"], ["anna", "bob", "carl"]), (["info", "anna"], ["carl"]),
        ], [["info", "anna"], ["anna", "info"]])
    func aliases(names: (deleted: [String], left: [String]), given: [String]) async {
        let changes = names.deleted.map { Self.change(.deleteRecipient, "\($0)@example.test") }
        let fixture = IntakeFixture {
            $0.milters = FixedMilter(changes: changes + [Self.change(.addRecipient, "new@example.test")])
            $0.changeRelay = { relay in
                for (name, targets) in [("info", ["anna", "bob"]), ("new", ["carl"])] {
                    relay.rewriting.aliases.insert(
                        targets.compactMap { AddressTarget("\($0)@example.test") },
                        for: .address(Mailbox(localPart: name, domain: Domain("example.test"))))
                }
            }
        }
        let guest = fixture.guest()
        guest.hello()
        guest.send("Subject: x\r\n\r\n", to: given.map { "\($0)@example.test" })
        await guest.workUntilAnswered()
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == names.left)
    }

    @Test("a milter can delete the postmaster without a domain")
    func postmaster() async {
        let fixture = fixture(FixedMilter(changes: [Self.change(.deleteRecipient, "<Postmaster>")]))
        let guest = fixture.guest()
        guest.hello()
        guest.mail()
        #expect(guest.recipient("postmaster") == .accept && guest.recipient("yes@example.net") == .accept)
        guest.session.beginMessage()
        _ = guest.session.content(Array("Subject: x\r\n\r\n".utf8), asker: guest)
        guest.ask(.endOfMessage(MessageFacts(sizeOctets: 14)))
        await guest.workUntilAnswered()
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == ["yes"])
    }

    @Test("the envelope has the milter's changes and its hold", arguments: [false, true])
    func envelope(isFailure: Bool) async throws {
        let changes = [
            Self.change(.changeSender, "<new@example.test>"),
            Self.change(.deleteRecipient, "<SOMEONE@example.net>"),
            Self.change(.addRecipient, "<archive@example.test>"),
        ]
        let fixture = fixture(FixedMilter(changes: changes) { $0.holds = [("policy", "look", isFailure)] })
        _ = await send(fixture)
        let envelope = try #require(fixture.queue.contents.envelopes.values.first)
        #expect(envelope.reversePath.description == "new@example.test")
        #expect(envelope.hold?.by == (isFailure ? "milter-failure:policy" : "milter:policy"))
        #expect(envelope.recipients.map(\.mailbox.localPart) == ["archive"])
    }

    @Test(
        "nothing is stored after a refusal, a discard, or the deletion of all recipients", arguments: 0..<3,
        [1, 1000])
    func nothing(kind: Int, lines: Int) async {
        let milters = [
            FixedMilter(finish: { $0.refusal = MilterVerdict.deferred }),
            FixedMilter(finish: { $0.discardedBy = "policy" }),
            FixedMilter(changes: [Self.change(.deleteRecipient, "<someone@example.net>")]),
        ]
        let fixture = fixture(milters[kind])
        let answer = await send(fixture, lines: lines)
        #expect(kind == 0 ? answer?.refusalCode == 451 : answer?.text != nil)
        #expect(fixture.queue.contents.envelopes.isEmpty && fixture.isClean)
    }
}
