import MailValues
import QueueEngine

/// The disk space of dropped mail, by share. Without it, a tenant could fill the disk by queueing and cancelling.
struct DroppedShares: Sendable {
    private var messages: [QueueID: (share: QueueShare, octets: Int)] = [:]
    private(set) var octets: [QueueShare: Int] = [:]

    mutating func add(_ envelope: Envelope) {
        guard messages[envelope.id] == nil, let share = QueueShare(envelope) else { return }
        let size = envelope.sizeOctets + QueueShare.Use.octetsPerEntry
        messages[envelope.id] = (share, size)
        octets[share, default: 0] += size
    }

    mutating func remove(_ id: QueueID) {
        guard let message = messages.removeValue(forKey: id) else { return }
        let rest = (octets[message.share] ?? 0) - message.octets
        octets[message.share] = rest > 0 ? rest : nil
    }
}
