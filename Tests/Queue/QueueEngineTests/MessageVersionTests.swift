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
