import Cryptography
import MailAuthentication
import MailValues
import MessageChanges
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("Intake with change rules")
struct ChangeIntakeTests {
    private static let key = DKIMSigningKey(domain: "example.test", selector: "s", key: .generate(.ed25519))
    private static let resolver = ZoneResolver { $0.txt[key.recordName] = [Array(key.record.utf8)] }

    private func rule(
        _ direction: ChangeRule.Direction, _ text: String, to recipient: String = "*"
    ) -> ChangeRule {
        var rule = ChangeRule(name: "r")
        (rule.directions, rule.change.disclaimer) = ([direction], Notice(.disclaimer, text: text))
        rule.recipients.included = SenderScope([recipient]) ?? SenderScope()
        return rule
    }

    private func fixture(
        _ rules: [ChangeRule], _ more: (inout IntakeFixture.Wishes) -> Void = { _ in }
    ) -> IntakeFixture {
        IntakeFixture {
            ($0.chunkOctets, $0.signer, $0.resolver) = (1024, DKIMSigner([Self.key]), Self.resolver)
            $0.changes = ChangePolicy(rules: rules, sealKey: Self.key) { await $0() }
            more(&$0)
        }
    }

    /// The stored splits. Empty after a refusal.
    private func send(
        _ fixture: IntakeFixture, from client: IPAddress = IntakeFixture.inside, to recipients: [String],
        header: String = "From: a@example.test", lines: Int = 1
    ) async -> [String] {
        let guest = fixture.guest(from: client)
        guest.hello()
        let text = header + "\r\n\r\n" + String(repeating: "old\r\n", count: lines)
        // If a chunk has failed, the answer comes at once.
        let early = guest.send(Array(text.utf8).pieces(of: 500), to: recipients)
        if early == nil { await guest.workUntilAnswered() }
        guest.work()
        #expect(fixture.isClean)
        guard let first = fixture.feed.arrived.first else {
            #expect((early ?? guest.lastAnswer)?.refusalCode == 451)
            return []
        }
        #expect(guest.lastAnswer?.text?.hasSuffix(first.id.description) == true)
        #expect(fixture.feed.arrived.flatMap(\.recipients).count == recipients.count)
        return fixture.feed.arrived.map { envelope in
            let pieces = fixture.queue.contents.pieces[envelope.id] ?? []
            let octets = pieces.flatMap { $0 }
            let digest = SHA256.digest(of: Array(octets.dropFirst(envelope.head.sizeOctets)))
            #expect(envelope.sizeOctets == octets.count && Int(max(1, envelope.chunkCount)) == pieces.count)
            #expect(envelope.digest == (envelope.chunkCount > 0 ? digest : []))
            return String(decoding: octets, as: UTF8.self)
        }
    }

    private func check(_ text: String) async -> AuthenticationResults {
        await .check(
            MessageContent([Array(text.utf8)]),
            from: SessionIdentity(client: nil, helloName: nil, reversePath: .null),
            trustedSealers: ["example.test"], resolver: Self.resolver, now: Timestamp(seconds: 0))
    }

    @Test(
        "each recipient gets its own version with a valid signature, or a failed write stores nothing",
        arguments: [1, 195, 500], [false, true])
    func versions(lines: Int, isReversed: Bool) async throws {
        let long = String(repeating: "Ltd", count: 30)
        var expected = [
            ("b@c.test", ""), ("c@a.test", "\r\n\(long)\r\n"), ("d@b.test", "\r\n\(long)\r\n\r\nB\r\n"),
        ]
        if isReversed { expected.reverse() }
        for call in 1... {
            try #require(call < 50)
            let fixture = fixture([
                // The text has it already, so this version is unchanged.
                rule(.outgoing, "old", to: "c.test"),
                rule(.outgoing, long, to: "a.test"), rule(.outgoing, long, to: "b.test"),
                rule(.outgoing, "B", to: "b.test"), rule(.incoming, "In"),
            ]) {
                $0.store = { FaultyStore($0, failingCall: call) }
            }
            let texts = await send(fixture, to: expected.map(\.0), lines: lines)
            guard !texts.isEmpty else { continue }
            #expect(
                texts.count == 3 && fixture.events.lines.count { $0.contains("r: disclaimer added") } == 2)
            for (text, (_, end)) in zip(texts, expected) {
                #expect(text.hasSuffix("\r\n\r\n" + String(repeating: "old\r\n", count: lines) + end))
                #expect(await check(text).dkim.map(\.outcome.status) == [.pass])
            }
            break
        }
    }

    @Test(
        "mail from outside is changed and sealed, also for a recipient whose copy is held",
        arguments: [1, 500])
    func seals(lines: Int) async {
        let fixture = fixture([rule(.incoming, "In")]) {
            $0.judge = ScriptedJudge {
                $1.groups = [RecipientGroup(recipients: [1], .hold(reason: "look"))]
                $1.sender.results = AddedField("Authentication-Results", "mx; dmarc=pass")
            }
        }
        let texts = await send(
            fixture, from: IntakeFixture.foreign, to: ["a@example.test", "b@example.test"], lines: lines)
        #expect(fixture.feed.arrived.map { $0.hold != nil } == [false, true])
        for text in texts {
            #expect(text.hasSuffix("old\r\n\r\nIn\r\n") && !text.contains("DKIM-Signature"))
            #expect(
                await check(text).arc == .valid(sealer: "example.test", results: "mx; dmarc=pass; arc=none"))
        }
    }

    @Test(
        "an exception needs an authenticated sender, and a first contact the judge's word",
        arguments: [false, true])
    func senders(isSo: Bool) async {
        var rules = [rule(.incoming, "Stranger"), rule(.incoming, "First"), rule(.incoming, "Other")]
        rules[0].senders.excepted = .unlimited
        rules[1].needsFirstContact = true
        rules[2].senders.included = SenderScope()
        let fixture = fixture(rules) {
            $0.judge = ScriptedJudge { ($1.sender.isAuthenticated, $1.sender.isFirstContact) = (isSo, isSo) }
        }
        let texts = await send(fixture, from: IntakeFixture.foreign, to: ["b@example.test"])
        #expect(texts.first?.hasSuffix("old\r\n\r\n\(isSo ? "First" : "Stranger")\r\n") == true)
    }

    @Test(
        "mail that leaves keeps its author's signature, unless the node replaces it",
        arguments: [
            ("news.a.test", "a.test", "b.test", false), ("a.test", "provider.test", "b.test", true),
            ("example.test", "example.test", "b.test", true), ("a.test", "a.test", "example.test", true),
        ])
    func signatures(author: String, signer: String, recipient: String, isChanged: Bool) async {
        let texts = await send(
            fixture([rule(.outgoing, "Ltd"), rule(.internal, "Ltd")]), to: ["b@\(recipient)"],
            header: "DKIM-Signature: d=\(signer); h=from\r\nFrom: a@\(author)")
        #expect(texts.map { $0.hasSuffix("Ltd\r\n") } == [isChanged])
    }

    @Test("the first version, which the archive gets, has the disclaimer")
    func archivedVersion() async {
        let texts = await send(fixture([rule(.outgoing, "Ltd")]), to: ["b@example.test", "c@a.test"])
        #expect(texts.map { $0.hasSuffix("Ltd\r\n") } == [true, false])
    }

    @Test(
        "a mailbox's forward gets every change but the disclaimer",
        arguments: [
            ("a.test", "b@example.test", false), ("example.test", "b@example.test", true),
            ("a.test", "b@example.test, c@b.test", true), ("a.test", "list@a.test", true),
        ])
    func forward(author: String, named: String, hasDisclaimer: Bool) async {
        var legal = rule(.outgoing, "Ltd")
        legal.change.removedFields = ["X-Internal"]
        let texts = await send(
            fixture([legal]), to: ["c@b.test"], header: "From: a@\(author)\r\nTo: \(named)\r\nX-Internal: 1")
        #expect(texts.map { $0.hasSuffix("Ltd\r\n") } == [hasDisclaimer])
        #expect(texts.first?.contains("X-Internal") == false)
    }

    @Test("beyond the limit of versions, recipients get the rules that they share")
    func limit() async {
        let names = (0...RuleChoice.variantsMost).map { "a@\($0).test" }
        let fixture = fixture([rule(.outgoing, "All")] + names.map { rule(.outgoing, $0, to: $0) })
        let texts = await send(fixture, to: names)
        #expect(texts.count == RuleChoice.variantsMost && texts.last?.hasSuffix("All\r\n") == true)
        #expect(fixture.events.lines.last?.contains("rules left out") == true)
    }
}
