import MailValues
import Telemetry

/// A message as one store has it. A restore has two stores, and either can have changes that the other lacks.
package struct MessageVersion: Sendable {
    /// Identifies a line also after an erasure has masked an address in it.
    private struct Mark: Hashable {
        let at: Timestamp
        let kind: EventKind?

        init(_ line: LedgerLine) { (at, kind) = (line.at, EventLine.kind(of: line.line)) }
    }

    private static let changeKinds: Set<EventKind?> = [.hold, .release, .deletion, .amendment]

    private let envelope: Envelope
    private let history: [LedgerLine]

    package init(_ envelope: Envelope, history: [LedgerLine]) {
        (self.envelope, self.history) = (envelope, history)
    }

    package static func lines(_ history: [LedgerLine], notIn other: [LedgerLine]) -> [LedgerLine] {
        let known = Set(other.map(Mark.init))
        return history.filter { !known.contains(Mark($0)) }
    }

    /// The envelope with the later change, with this store's recipients. Without a known change, it is the other one.
    ///
    /// A hold ends only if the histories show that one store has all changes of the other, and a later one.
    package func merged(with other: MessageVersion) -> Envelope {
        let (ownChange, otherChange) = (lastChange(notIn: other), other.lastChange(notIn: self))
        let isOwnNewer = ownChange.map { own in otherChange.map { own > $0 } ?? true } ?? false
        let (newer, older) = isOwnNewer ? (envelope, other.envelope) : (other.envelope, envelope)
        var merged = hasContent(of: newer) ? newer : envelope
        (merged.offered, merged.recipients, merged.holds) = (
            envelope.offered, envelope.recipients, newer.holds
        )
        let endedBy = ownChange == nil ? otherChange : otherChange == nil ? ownChange : nil
        for hold in older.holds where endedBy.map({ hold.since > $0 }) ?? true { merged.add(hold) }
        return merged
    }

    /// The progress of the other store, for the recipients that wait in this one.
    package func progress(in other: MessageVersion) -> [(index: Int, progress: Recipient.Progress)] {
        guard hasContent(of: other.envelope) else { return [] }
        let (own, theirs) = (envelope.recipients, other.envelope.recipients)
        return own.indices.filter { own[$0].progress.state == .waiting && own[$0] != theirs[$0] }
            .map { ($0, theirs[$0].progress) }
    }

    private func lastChange(notIn other: MessageVersion) -> Timestamp? {
        Self.lines(history, notIn: other.history).map(Mark.init).filter { Self.changeKinds.contains($0.kind) }
            .map(\.at).max()
    }

    /// If not, the rest of that envelope does not fit the message in this store.
    private func hasContent(of other: Envelope) -> Bool {
        other.sizeOctets == envelope.sizeOctets && other.chunkCount == envelope.chunkCount
            && other.recipients.count == envelope.recipients.count
    }
}
