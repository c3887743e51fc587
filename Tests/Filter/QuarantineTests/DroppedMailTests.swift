import AdminProtocol
import ClusterInterface
import ClusterSharing
import Delivery
import MailValues
import QueueEngine
import TestSupport
import Testing

@testable import Quarantine

@Suite("Mail that another member deletes")
struct DroppedMailTests {
    private let site: QuarantineFixture
    private let nodes: [DroppedMail]
    private var dispatcher: Dispatcher { site.nodes[0].local.dispatcher }
    private var stored: [QueueID: Envelope] { site.queues[0].contents.envelopes }

    init() throws {
        site = try QuarantineFixture()
        nodes = site.nodes.map { DroppedMail(beside: $0) }
    }

    private static func request(
        _ change: (inout DroppedSelection) -> Void = { $0.all = true }
    ) -> DroppedRequest {
        var selection = DroppedSelection()
        change(&selection)
        return DroppedRequest(selection, reason: "test")
    }

    @discardableResult
    private func enqueue(_ text: String = "text", heldBy owners: [String] = []) -> QueueID {
        let now = site.cluster.clock.now
        var envelope = Envelope(
            id: site.nodes[0].local.nextID(now), acceptedAt: now, reversePath: .null,
            recipients: [Recipient(mailbox: QuarantineFixture.mailbox("bob"))], sizeOctets: text.utf8.count,
            origin: Envelope.Origin(listener: "mx"))
        envelope.holds = owners.map { Envelope.Hold(by: $0, reason: "", since: now) }
        site.queues[0].plant(envelope, content: Array(text.utf8))
        dispatcher.arrived(envelope, content: [])
        return envelope.id
    }

    private func drop(by owner: String = "web:anna", member: String? = "node2") async throws {
        _ = try await dispatcher.carryOut(
            OperationOrder(.delete, by: owner, reason: "spam", member: member), on: .all)
    }

    @Test(
        "leaves the queue, is listed on all members with the one that asked, and is delivered after a recovery"
    )
    func recovered() async throws {
        let id = enqueue(heldBy: ["host:192.0.2.1", "verdict:x"])
        try await drop()
        #expect(dispatcher.status.messages == 0 && dispatcher.status.quarantined == 0)
        #expect(site.events.lines.last?.contains(#""via":"node2","recoverable_until":"#) == true)
        let entry = try #require(await nodes[2].page(Self.request()).entries.first)
        #expect(
            [entry.id, entry.node, entry.member, entry.reason] == [
                "\(id)", "node1", "node2", "web:anna: spam",
            ])
        #expect(await nodes[2].recover(Self.request { $0.member = "node3" }).changed["node1"] == 0)
        site.cluster.clock.advance(by: .seconds(6 * 86_400))
        #expect(await nodes[2].recover(Self.request { $0.member = "node2" }).changed["node1"] == 1)
        #expect(site.queued == ["bob: text"] && dispatcher.status.messages == 1 && dispatcher.dropped.isEmpty)
        #expect(stored[id]?.acceptedAt == site.cluster.clock.now, "the same drop must not cover it again")
    }

    @Test(
        "what a take-over has left is recovered only by its id, or by the name of a former member",
        arguments: ["node2", "evicted"], [false, true])
    func leftover(member: String, wasDropped: Bool) async throws {
        let (id, now) = (enqueue(), site.cluster.clock.now)
        var envelope = try #require(stored[id])
        if wasDropped { envelope = envelope.dropped(member: member, by: "anna", reason: "spam", at: now) }
        envelope = envelope.leftover(of: id, member: member, reason: "it has taken the message over", at: now)
        #expect(dispatcher.relinquish([id]).busy.isEmpty)
        site.queues[0].plant(envelope, content: Array("text".utf8))
        dispatcher.arrived(envelope, content: [])
        let isEvicted = member == "evicted"
        #expect(await nodes[2].recover(Self.request()).changed["node1"] == 0)
        #expect(await nodes[2].recover(Self.request { $0.recipient = "bob@*" }).changed["node1"] == 0)
        #expect(
            await nodes[2].recover(Self.request { $0.member = member }).changed["node1"]
                == (isEvicted ? 1 : 0))
        #expect(
            await nodes[2].recover(Self.request { $0.ids = ["\(id)"] }).changed["node1"]
                == (isEvicted ? 0 : 1))
    }

    @Test("a member of 0.3.0 is not asked for the mail of a tenant, because it would select all mail")
    func olderMember() async throws {
        let mixed = try QuarantineFixture()
        let asking = DroppedMail(beside: mixed.nodes[0])
        mixed.nodes[1].cluster.answer("dropped/recover", to: DroppedRequest.self) { _ in 7 }
        mixed.nodes[1].cluster.answer("dropped/list", to: DroppedRequest.self) { _ in [DroppedPage.Entry]() }
        #expect(await asking.recover(Self.request()).changed["node2"] == 7)
        #expect(await asking.page(Self.request()).unanswered["node2"] == nil)
        let request = Self.request { $0.tenant = "acme" }
        let change = await asking.recover(request)
        #expect(change.changed == ["node1": 0] && change.unanswered["node2"] != nil)
        #expect(await asking.page(request).unanswered["node2"] != nil)
    }

    @Test("only this node's own operator destroys mail", arguments: ["operator:0", "host:192.0.2.1"])
    func own(owner: String) async throws {
        enqueue()
        try await drop(by: owner, member: nil)
        #expect(stored.isEmpty == (owner == "operator:0"))
    }

    @Test(
        "no queue command reaches it, and an earlier release sees a quarantined message that it cannot send")
    func untouched() async throws {
        let id = enqueue(heldBy: ["filter"])
        try await drop()
        for operation in QueueOperation.allCases {
            let order = OperationOrder(operation, by: "operator:0", reason: "test")
            #expect(try await dispatcher.carryOut(order, on: .all).matched == 0)
        }
        #expect(stored[id]?.holds.map(\.by) == ["dropped:node2", "filter", "quarantine"])
        #expect(stored[id]?.quarantine?.isAdministratorOnly == true)
        _ = await nodes[0].recover(Self.request())
        #expect(stored[id]?.holds.map(\.by) == ["filter"] && dispatcher.status.held == 1)
    }

    @Test("is removed after seven days, or by the operator of its own node")
    func removed() async throws {
        enqueue()
        site.cluster.clock.advance(by: .seconds(3 * 86_400))
        let purged = enqueue()
        try await drop()
        #expect(try await nodes[1].purge(Self.request()).changed == ["node2": 0])
        #expect(try await nodes[0].purge(Self.request { $0.ids = ["\(purged)"] }).changed == ["node1": 1])
        site.cluster.clock.advance(by: Dispatcher.dropKeptFor - .seconds(1))
        try await nodes[0].sweep()
        #expect(stored.count == 1 && nodes[0].problems.count == 1)
        site.cluster.clock.advance(by: .seconds(1))
        try await nodes[0].sweep()
        #expect(stored.isEmpty && nodes[0].problems.isEmpty)
    }

    @Test("goes with a handover")
    func handover() async throws {
        let id = enqueue()
        try await drop()
        #expect(dispatcher.relinquish([id]).fit == [id] && dispatcher.dropped.isEmpty)
        site.nodes[1].local.dispatcher.arrived(try #require(stored[id]), content: [])
        #expect(Array(site.nodes[1].local.dispatcher.dropped.keys) == [id])
    }

    @Test(
        "a deletion from the quarantine goes back there, also for one recipient", arguments: [nil, "anna@*"])
    func quarantined(recipient: String?) async throws {
        let ids = [0, 1].map { "\(site.add("on \($0)", on: $0, to: ["anna", "bob"]))" }
        let change = QuarantineChange(ids: ids, recipient: recipient, reason: "spam")
        #expect(
            await site.nodes[1].perform(.init(action: .delete, change: change, by: "operator:0")).results
                .count == 2)
        let anna = QuarantineFilter(recipient: "anna@*")
        #expect(await site.subjects(anna) == "")
        #expect(await nodes[1].page(Self.request()).entries.map(\.node) == ["node1"])
        _ = await nodes[1].recover(Self.request())
        #expect(await site.subjects(anna) == "on 0")
        #expect(site.queued.isEmpty)
    }

    @Test("a bounce leaves a copy")
    func bounced() async throws {
        let id = enqueue()
        #expect(try await nodes[0].bounce(id, DropAuthor(by: "web:anna", reason: "test", member: "node2")))
        #expect(stored[id] == nil)
        _ = await nodes[0].recover(Self.request())
        #expect(site.queued == ["bob: text"])
    }

    @Test("a long listing comes in pages")
    func pages() async throws {
        for _ in 0...DroppedPage.entriesMost { enqueue() }
        try await drop()
        var request = Self.request()
        request.cursor = await nodes[1].page(request).next
        let last = await nodes[1].page(request)
        #expect(last.entries.count == 1 && last.next == nil)
    }
}
