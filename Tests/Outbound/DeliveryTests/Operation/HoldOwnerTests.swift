import MailValues
import QueueEngine
import TestSupport
import Testing

@testable import Delivery

@Suite("A message with holds of two owners")
struct HoldOwnerTests {
    private static let owners = ["operator:0", "verdict:x"]
    private let fixture = DeliveryFixture()

    private func run(_ operation: QueueOperation, by owner: String) async throws -> OperationReport {
        try await fixture.dispatcher.carryOut(OperationOrder(operation, by: owner, reason: "test"), on: .all)
    }

    @Test("an owner of any name adds and releases its own hold beside the operator's")
    func ownHold() async throws {
        let id = fixture.accept(to: ["a@single.example"])
        #expect(try await run(.hold, by: "operator:0").changed == 1)
        for (operation, owners) in [
            (QueueOperation.hold, ["list", "operator:0"]), (.release, ["operator:0"]),
        ] {
            let order = OperationOrder(operation, by: "list", reason: "test", hasOwnHold: true)
            #expect(try await fixture.dispatcher.carryOut(order, on: .all).changed == 1)
            #expect(fixture.store.contents.envelopes[id]?.holds.map(\.by).sorted() == owners)
        }
    }

    @Test("stays held until both are released, in any order", arguments: [0, 1], [0, 1])
    func separate(holdsFirst: Int, releasesFirst: Int) async throws {
        let id = fixture.accept(to: ["a@single.example"])
        #expect(try await run(.hold, by: Self.owners[holdsFirst]).changed == 1)
        #expect(try await run(.hold, by: Self.owners[1 - holdsFirst]).changed == 1)
        for owner in Self.owners { #expect(try await run(.hold, by: owner).inapplicable == 1) }
        #expect(try await run(.release, by: Self.owners[releasesFirst]).stillHeld == 1)
        #expect(fixture.store.contents.envelopes[id]?.holds.map(\.by) == [Self.owners[1 - releasesFirst]])
        #expect(fixture.dispatcher.status.held == 1)
        #expect(try await run(.release, by: "operator:0").stillHeld == 0)
        #expect(fixture.store.contents.envelopes[id]?.holds == [])
        #expect(fixture.dispatcher.status.held == 0)
    }

    @Test(
        "is counted while its first hold is that of the filter or a milter",
        arguments: [QueueOperation.release, .delete, .bounce, nil])
    func heldForReview(end: QueueOperation?) async throws {
        for owners in [
            ["filter"], ["operator:0"], ["milter:a"], ["milter-failure:a"],
            ["listener:mx", "milter-failure:a"],
        ] {
            _ = fixture.accept(to: ["a@single.example"]) { envelope in
                envelope.holds = owners.map { Envelope.Hold(by: $0, reason: "", since: envelope.acceptedAt) }
            }
        }
        #expect(fixture.dispatcher.status.heldForReview == [.filter: 1, .milter: 1, .failedMilter: 1])
        let sample = fixture.dispatcher.heldForReview(limit: 2)
        #expect(sample.count == 3 && sample.ids.count == 2)
        if let end {
            _ = try await run(end, by: "operator:0")
        } else {
            _ = fixture.dispatcher.relinquish(Array(fixture.store.contents.envelopes.keys))
        }
        #expect(fixture.dispatcher.status.heldForReview == (end == .release ? [.failedMilter: 1] : [:]))
        _ = try await run(.release, by: "operator:0")
        #expect(fixture.dispatcher.status.heldForReview.isEmpty)
    }

    @Test("keeps a hold that was added after the release selected the message")
    func addedMeanwhile() async throws {
        let id = fixture.accept(to: ["a@single.example"])
        #expect(try await run(.hold, by: "operator:0").changed == 1)
        let release = OperationOrder(.release, by: "operator:0", reason: "test")
        let report = try await fixture.dispatcher.carryOut(release, on: .all) { item in
            var envelope = item.envelope
            envelope.add(Envelope.Hold(by: "verdict:x", reason: "spam", since: envelope.acceptedAt))
            fixture.store.plant(envelope, content: [1])
            return true
        }
        #expect(report.stillHeld == 1 && fixture.dispatcher.status.held == 1)
        #expect(fixture.store.contents.envelopes[id]?.holds.map(\.by) == ["verdict:x"])
    }
}
