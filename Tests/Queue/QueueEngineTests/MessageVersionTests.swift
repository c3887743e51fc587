import MailValues
import QueueEngine
import Telemetry
import Testing

@Suite("One message in two stores") struct MessageVersionTests {
    /// The holds by their times, and the times of its holds and releases in the history.
    struct Store: Sendable {
        var holds: [Int64] = []
        var changes: [Int64] = []
    }

    @Test(
        "a hold ends only if the other store has seen it and has a later change",
        arguments: [
            (Store(), Store(holds: [5], changes: [5]), [5]),
            (Store(holds: [5], changes: [5]), Store(changes: [5, 7]), []),
            // The store that never had the hold has released another one.
            (Store(holds: [5], changes: [5]), Store(changes: [7]), [5]),
            (Store(holds: [5], changes: [5]), Store(holds: [7], changes: [7]), [5, 7]),
            // A quarantine at acceptance has no line of its own.
            (Store(holds: [1]), Store(changes: [7]), []),
            // One history has expired.
            (Store(holds: [5]), Store(), [5]),
            (Store(changes: [3]), Store(holds: [5]), [5]),
        ] as [(Store, Store, [Int64])], [false, true])
    func holds(sample: (Store, Store, [Int64]), isSwapped: Bool) {
        let (one, other) = (version(sample.0), version(sample.1))
        let merged = isSwapped ? other.merged(with: one) : one.merged(with: other)
        #expect(merged.holds.map(\.since.milliseconds).sorted() == sample.2)
    }

    @Test(
        "a copy that is not doubtful ends the doubt, and the other holds of both stay",
        arguments: [
            (["restore"], [], []),
            (["restore"], ["operator"], ["operator"]),
            (["repair", "operator"], [], ["operator"]),
            (["restore"], ["operator", "take-over"], ["restore", "operator"]),
        ] as [([String], [String], [String])])
    func doubtful(own: [String], copy: [String], merged: [String]) {
        #expect(message(own).updated(from: message(copy)).envelope.holds.map(\.by) == merged)
    }

    @Test("a doubtful message that was dropped does not stop its copy")
    func droppedDuplicate() {
        let dropped = message(["restore"]).dropped(
            member: "mx2", by: "operator", reason: "duplicate", at: Timestamp(seconds: 2))
        #expect(dropped.updated(from: message([])).envelope.holds.isEmpty)
    }

    @Test(
        "finished recipients of a copy stay finished, unless no recipient would be left",
        arguments: [([], [0], [0]), ([0], [], [0]), ([0], [1], [0])] as [([Int], [Int], [Int])])
    func finishedInCopy(own: [Int], copy: [Int], merged: [Int]) {
        let (envelope, progress) = message(["restore"], delivered: own)
            .updated(from: message([], delivered: copy))
        #expect([0, 1].filter { envelope.recipients[$0].progress.state == .delivered } == merged)
        #expect(progress.map(\.index) == merged.filter { !own.contains($0) })
    }

    private func message(_ holders: [String], delivered: [Int] = []) -> Envelope {
        var envelope = Envelope(
            id: QueueID(high: 1, low: 1), acceptedAt: Timestamp(seconds: 1), reversePath: .null,
            recipients: ["a", "b"].map { Recipient(mailbox: Mailbox(localPart: $0, domain: Domain("x"))) },
            sizeOctets: 1, origin: Envelope.Origin(listener: "mx", client: nil, account: nil))
        envelope.holds = holders.map { Envelope.Hold(by: $0, reason: "", since: Timestamp(seconds: 1)) }
        for index in delivered { envelope.recipients[index].progress.state = .delivered }
        return envelope
    }

    private func version(_ store: Store) -> MessageVersion {
        var envelope = Envelope(
            id: QueueID(high: 1, low: 1), acceptedAt: Timestamp(milliseconds: 1), reversePath: .null,
            recipients: [], sizeOctets: 1, origin: Envelope.Origin(listener: "mx", client: nil, account: nil))
        for time in store.holds {
            envelope.add(Envelope.Hold(by: "\(time)", reason: "", since: Timestamp(milliseconds: time)))
        }
        let history = store.changes.map { time in
            let event = Event(.hold, at: Timestamp(milliseconds: time))
            return LedgerLine(id: envelope.id, at: event.at, line: event.encoded())
        }
        return MessageVersion(envelope, history: history)
    }
}
