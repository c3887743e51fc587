import HandoverProtocol
import MailValues
import QueueEngine

/// The handover state that survives a restart, stored as notes beside the queue.
///
/// A receipt is written in the same commit as its message.
enum LeavingNotes {
    struct Content: Sendable {
        /// The epoch of the last leave. If 0, no leave was ever started and no message has a mark.
        var epoch: UInt64 = 0
        var hasLeft = false
        var receipts: [HandoverFrame.Subject: [Receipt]] = [:]
        var transfers: [HandoverFrame.Subject: UInt64] = [:]
    }

    private static let prefix = Array("leaving/".utf8)
    private static let epochKey = prefix + "epoch".utf8
    private static let leftKey = prefix + "left".utf8
    private static let receiptPrefix = prefix + "receipt/".utf8
    /// Receipt transfers. The key is part of the stored format.
    private static let transferPrefix = prefix + "testament/".utf8
    private static let takenBackPrefix = prefix + "taken-back/".utf8
    private static let nodesOctets = 2 * NodeID.sizeOctets

    // MARK: Reading

    /// Blocks while it reads the disk.
    static func load(from store: any QueueStore) throws(StoreError) -> Content {
        var content = Content()
        var damaged: [UInt8]?
        try store.notes(under: prefix) { key, value in
            guard take(key, value, into: &content) else {
                damaged = key
                return false
            }
            return true
        }
        if let damaged {
            throw .damaged(
                detail: "handover record: \(String(decoding: damaged.prefix(24), as: UTF8.self))")
        }
        return content
    }

    /// Returns false if the note is damaged. Notes of a later version are ignored.
    private static func take(_ key: [UInt8], _ value: [UInt8], into content: inout Content) -> Bool {
        if key == leftKey {
            content.hasLeft = true
            return true
        }
        let isKnown =
            key == epochKey || key.starts(with: receiptPrefix) || key.starts(with: transferPrefix)
        guard isKnown else { return true }
        guard let number = number(value) else { return false }
        if key == epochKey {
            content.epoch = number
        } else if key.starts(with: receiptPrefix) {
            let rest = key.dropFirst(receiptPrefix.count)
            guard let subject = subject(rest.prefix(nodesOctets)),
                let id = QueueID(octets: rest.dropFirst(nodesOctets))
            else { return false }
            content.receipts[subject, default: []].append(Receipt(id, epoch: number))
        } else {
            guard let subject = subject(key.dropFirst(transferPrefix.count)) else { return false }
            content.transfers[subject] = number
        }
        return true
    }

    /// The epoch of this node's receipt for a message, if there is one.
    static func receipt(
        _ id: QueueID, _ subject: HandoverFrame.Subject, in store: any QueueStore
    ) throws(StoreError) -> UInt64? {
        var epoch: UInt64?
        try store.notes(under: receiptKey(id, subject)) { _, value in
            epoch = number(value)
            return false
        }
        return epoch
    }

    /// All receipts of a subject.
    static func receipts(
        _ subject: HandoverFrame.Subject, in store: any QueueStore
    ) throws(StoreError) -> [QueueID] {
        let start = receiptPrefix + octets(subject)
        var ids: [QueueID] = []
        try store.notes(under: start) { key, _ in
            if let id = QueueID(octets: key.dropFirst(start.count)) { ids.append(id) }
            return true
        }
        return ids
    }

    /// The messages of the last pass that this node took back from a receiver, with the epoch of their mark.
    static func takenBack(
        from receiver: NodeID, in store: any QueueStore
    ) throws(StoreError) -> [QueueID: UInt64] {
        let start = takenBackPrefix + receiver.octets
        var epochs: [QueueID: UInt64] = [:]
        try store.notes(under: start) { key, value in
            if let id = QueueID(octets: key.dropFirst(start.count)) { epochs[id] = number(value) }
            return true
        }
        return epochs
    }

    // MARK: Writing

    /// Without an epoch, the note is deleted.
    static func takeBack(_ id: QueueID, from receiver: NodeID, epoch: UInt64?) -> QueueChange {
        .note(key: takenBackPrefix + receiver.octets + id.octets, value: epoch?.bigEndianOctets)
    }

    static func epoch(_ epoch: UInt64) -> QueueChange { .note(key: epochKey, value: epoch.bigEndianOctets) }

    static func left(_ hasLeft: Bool = true) -> QueueChange {
        .note(key: leftKey, value: hasLeft ? [1] : nil)
    }

    static func receipt(_ receipt: Receipt, _ subject: HandoverFrame.Subject) -> QueueChange {
        .note(key: receiptKey(receipt.id, subject), value: receipt.epoch.bigEndianOctets)
    }

    static func forget(_ id: QueueID, _ subject: HandoverFrame.Subject) -> QueueChange {
        .note(key: receiptKey(id, subject), value: nil)
    }

    static func transfer(_ subject: HandoverFrame.Subject, number: UInt64) -> QueueChange {
        .note(key: transferPrefix + octets(subject), value: number.bigEndianOctets)
    }

    // MARK: Octets

    private static func receiptKey(_ id: QueueID, _ subject: HandoverFrame.Subject) -> [UInt8] {
        var key = receiptPrefix
        key.reserveCapacity(receiptPrefix.count + nodesOctets + 16)
        key += subject.leavingNode.octets
        key += subject.receiver.octets
        key += id.octets
        return key
    }

    private static func octets(_ subject: HandoverFrame.Subject) -> [UInt8] {
        subject.leavingNode.octets + subject.receiver.octets
    }

    private static func subject(_ octets: ArraySlice<UInt8>) -> HandoverFrame.Subject? {
        guard octets.count == nodesOctets, let leavingNode = NodeID(octets: octets.prefix(NodeID.sizeOctets)),
            let receiver = NodeID(octets: octets.dropFirst(NodeID.sizeOctets))
        else { return nil }
        return HandoverFrame.Subject(leavingNode: leavingNode, receiver: receiver)
    }

    private static func number(_ octets: [UInt8]) -> UInt64? {
        octets.count == 8 ? UInt64(bigEndian: octets) : nil
    }
}
