import AdminProtocol
import MailValues
import QueueEngine
import SMTPProtocol
import Telemetry
import TenantViews
import Testing

@Suite("What a tenant sees and counts")
struct TenantViewsTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let id = QueueID(at: now, entropyHigh: 0, entropyLow: 0)
    /// From acme to an alias of beta.
    private let shared = Self.envelope(from: "acme", ["info@beta bob@beta", "info@beta secret@far"])

    /// Each domain but `far` has the name of its tenant.
    private static func envelope(from sender: String?, _ ways: [String]) -> Envelope {
        let recipients = ways.map { way in
            let steps = way.split(separator: " ").map { address in
                let parts = address.split(separator: "@").map(String.init)
                return RecipientPath.Step(
                    Mailbox(localPart: parts[0], domain: Domain(parts[1])),
                    owner: parts[1] == "far" ? nil : .tenant(parts[1]))
            }
            return Recipient(
                RecipientPath(
                    sender: sender.map(MailOwner.tenant), written: steps[0], then: Array(steps.dropFirst())))
        }
        var envelope = Envelope(
            id: id, acceptedAt: now, reversePath: .null, recipients: recipients, sizeOctets: 1,
            origin: .init(listener: "mx", client: IPAddress("192.0.2.1")))
        envelope.labels = .init(tenant: sender, messageID: nil, metadata: nil)
        envelope.markRepeatedLegs(order: recipients.indices)
        envelope.keeper = .tenant("beta")
        envelope.archive = [Mailbox(localPart: "safe", domain: Domain("archive"))]
        envelope.addArchiveCopies()
        return envelope
    }

    private func event(_ kind: EventKind, _ fields: KeyValuePairs<StaticString, String>) -> Event {
        Event(kind, at: Self.now, message: Self.id, fields: fields.map { ($0.key, .text($0.value)) })
    }

    private func view(_ event: Event, _ tenant: String) -> String? {
        MessageEvent(event.encoded()).view(for: tenant).map { String(decoding: $0, as: UTF8.self) }
    }

    private var reception: Event {
        var event = event(
            .reception,
            [
                "tenant": "acme", "client": "192.0.2.1", "account": "shop", "metadata": "order",
                "score": "6.2",
                "held_by": "quarantine", "later": "unlisted",
            ])
        event.add("address_steps", .list(["alias: x@gamma -> y@gamma", "archive: copy to safe@archive"]))
        event.add("decision", .list(["y@gamma: accept: allowed", "bob@beta: tag: spam"]))
        event.add("findings", .list(["host.new 1.0: 192.0.2.1", "text.lure 5.2: password"]))
        shared.describeRecipients(in: &event)
        return event
    }

    @Test(
        "each side sees only its part of a reception",
        arguments: [
            ("acme", "info@beta 192.0.2.1 shop order"),
            ("beta", "info@beta bob@ secret@ 6.2 quarantine spam password"), ("gamma", ""),
        ])
    func sides(tenant: String, expected: String) {
        let words =
            "info@beta 192.0.2.1 shop order bob@ secret@ 6.2 quarantine spam password gamma allowed safe@ unlisted"
        let text = view(reception, tenant) ?? ""
        #expect(words.split(separator: " ").filter { text.contains($0) }.joined(separator: " ") == expected)
    }

    @Test(
        "the sender gets one delivery for an alias, each failure, and only the codes of replies",
        arguments: [0, 1], [EventKind.delivery, .bounce])
    func attempts(index: Int, kind: EventKind) {
        var event = event(kind, ["tenant": "acme", "host": "hidden.example", "reply": "550 5.1.1 hidden"])
        event.add([shared.eventPath(of: shared.recipients[index])])
        let text = view(event, "acme")
        #expect(text?.contains(#""550 5.1.1""#) == (index == 1 && kind == .delivery ? nil : true))
        #expect(text?.contains("hidden") != true && view(event, "beta")?.contains("hidden.example") == true)
    }

    @Test("the history hides the archive, another tenant's quarantine, and the mail of an earlier tenant")
    func history() {
        var copy = event(.delivery, ["to": "safe@archive"])
        copy.add("archive_copy", .flag(true))
        let lines = [reception, copy, event(.release, ["operation": "quarantine-release"])].map {
            $0.encoded()
        }
        func kinds(_ name: String, since: Timestamp = Self.now) -> [EventKind]? {
            TenantHistory(Self.id, lines: lines, for: .init(name: name, since: Moment(since)))?.lines
                .compactMap(EventLine.kind)
        }
        #expect(kinds("acme") == [.reception] && kinds("beta") == [.reception, .release])
        #expect(kinds("gamma") == nil && kinds("beta", since: Self.now + .seconds(1)) == nil)
    }

    @Test("an event with one owner stays whole, except for the archive")
    func soleOwner() {
        var event = event(.reception, ["tenant": "acme", "later": "unlisted"])
        #expect(
            MessageEvent(event.encoded()).view(for: "acme") == event.encoded() && view(event, "beta") == nil)
        event.add("address_steps", .list(["archive: copy to safe@archive"]))
        #expect(
            view(event, "acme")?.contains("archive") == false
                && view(event, "acme")?.contains("unlisted") == true)
    }

    @Test("a queue entry shows each side its part, and ends when only the archive's copy waits")
    func entry() throws {
        var entry = QueueEntry(
            id: "", state: .deferred, acceptedAt: Moment(Self.now), sender: "", sizeOctets: 1, listener: "mx",
            account: "shop",
            recipients: shared.recipients.map {
                .init(address: $0.mailbox.description, state: .waiting, lastHost: "h", lastReply: "451 bob")
            })
        for index in 0...1 {
            entry.recipients[index].path = shared.eventPath(of: shared.recipients[index]).description
        }
        entry.recipients[2].isArchiveCopy = true
        #expect(
            entry.view(for: "acme", soleTenant: "acme")?.recipients == [
                .init(address: "info@beta", state: .waiting, lastReply: "451")
            ])
        let received = try #require(entry.view(for: "beta", soleTenant: "acme"))
        #expect(received.account == nil && received.recipients.map(\.address) == ["bob@beta", "secret@far"])
        #expect(entry.view(for: "gamma", soleTenant: "acme") == nil)
        for index in 0...1 { entry.recipients[index].state = .delivered }
        #expect(entry.view(for: "beta", soleTenant: "acme") == nil)
    }

    @Test(
        "a message counts once for each side, and each forward for its forwarder",
        arguments: [
            ("acme", ["i@beta b@beta", "i@beta x@far", "i@beta y@far"], ["acme 0 1 1", "beta 1 0 2"]),
            ("acme", ["i@acme x@far", "i@acme y@far"], ["acme 0 1 2"]),
            ("acme", ["i@beta a@acme"], ["acme 1 1 1", "beta 1 0 1"]),
            (nil, ["i@beta j@gamma x@far", "i@beta j@gamma y@far"], ["beta 1 0 1", "gamma 1 0 2"]),
        ] as [(String?, [String], [String])])
    func counts(sender: String?, ways: [String], expected: [String]) {
        let envelope = Self.envelope(from: sender, ways)
        var counter = TenantCount.Counter(for: envelope)
        let (first, second) = (
            counter.counts(of: envelope, isStopped: false), counter.counts(of: envelope, isStopped: false)
        )
        #expect(first.map(\.description) == expected && second.allSatisfy { $0.received + $0.sent == 0 })
    }

    @Test("a quarantined forward counts when it is released")
    func release() {
        var counter = TenantCount.Counter(for: shared)
        let counts = counter.counts(of: shared, isStopped: true)
        #expect(counts.map(\.description) == ["acme 0 1 1", "beta 1 0 0"])
        let event = shared.receptionByQuarantine(copyOf: Self.id)
        #expect(
            MessageEvent(event.encoded()).counts?.map(\.description) == ["beta 0 0 1"]
                && view(event, "acme") == nil)
    }

    @Test("a reception names further recipients for the search, up to a limit", arguments: ["acme", "beta"])
    func furtherRecipients(sender: String) throws {
        var event = event(.reception, ["tenant": sender])
        let last = Envelope.searchedOctetsMost / 8
        Self.envelope(from: sender, (0...last).map { "u\($0)@beta" }).describeRecipients(in: &event)
        let text = try #require(view(event, "beta"))
        #expect(
            text.contains(#""further_to":["u20@beta""#) && text.contains("u500@")
                && !text.contains("u\(last)@"))
    }

    @Test("a refusal names each receiving tenant, up to a limit")
    func refusal() {
        var event = event(.rejection, [:])
        event.addPaths(
            ofRefused: Self.envelope(from: "acme", (0...Event.refusedPathsMost).map { "a@t\($0)" })
                .withoutCopies)
        #expect(MessageEvent(event.encoded()).tenants.count == Event.refusedPathsMost + 1)
        #expect(view(event, "t41")?.contains(#""rcpt_to":["a@t41"]"#) == true)
    }

    @Test("the provider's reason for a bounce stays hidden")
    func bounceOrder() throws {
        let order = event(.amendment, ["tenant": "acme", "reason": "fraud", "operation": "bounce"])
        let seen = try #require(view(order, "acme"))
        #expect(seen.contains("bounce") && !seen.contains("fraud"))
    }
}
