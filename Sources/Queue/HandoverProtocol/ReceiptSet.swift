import MailValues

/// The receipts of one subject.
struct ReceiptSet: Sendable {
    /// The epoch in which the issuing receiver left. 0 or nil if the receipts were not transferred.
    var number: UInt64?
    private var epochs: [QueueID: UInt64] = [:]
    private var table: ReceiptTable?

    init() {}

    subscript(id: QueueID) -> UInt64? { epochs[id] }

    var receipts: [Receipt] { epochs.map { Receipt($0, epoch: $1) } }

    mutating func add(_ receipts: [Receipt]) {
        guard !receipts.isEmpty else { return }
        for receipt in receipts { epochs[receipt.id] = receipt.epoch }
        table = nil
    }

    /// Removes the receipts of this epoch and older ones, and returns their ids.
    mutating func remove(through epoch: UInt64) -> [QueueID] {
        let ids = epochs.filter { $0.value <= epoch }.map(\.key)
        guard !ids.isEmpty else { return [] }
        for id in ids { epochs[id] = nil }
        table = nil
        return ids
    }

    /// The sorted table, cached until the set changes.
    mutating func tabulated() -> ReceiptTable {
        if let table { return table }
        let made = ReceiptTable(receipts)
        table = made
        return made
    }
}

/// A receiver's state for one leaving node.
struct IncomingHandover: Sendable {
    struct Place: Hashable, Sendable {
        var session: HandoverSession
        var count: UInt64
    }

    var session: HandoverSession?
    /// The lowest offer number that is still valid.
    var next: UInt64 = 0
    /// Adoptions being written, from this session and earlier ones.
    var pending: [Place: Receipt] = [:]

    func begun(_ session: HandoverSession) -> IncomingHandover {
        IncomingHandover(session: session, next: 0, pending: pending)
    }
}

/// Collects the batches of one subject's receipts.
struct IncomingReceipts: Sendable {
    enum Step {
        case acknowledge
        case isWhole([Receipt])
    }

    let source: NodeID
    let number: UInt64
    private(set) var nextPart: UInt32 = 0
    private(set) var receipts: [Receipt] = []
    private(set) var isWhole = false

    init(source: NodeID, number: UInt64) {
        self.source = source
        self.number = number
    }

    /// Returns nil for a batch that is out of order.
    mutating func take(_ receiptBatch: HandoverFrame.ReceiptBatch, from node: NodeID) -> Step? {
        guard node == source, receiptBatch.number == number, !isWhole else { return nil }
        if receiptBatch.part + 1 == nextPart { return .acknowledge }
        guard receiptBatch.part == nextPart else { return nil }
        nextPart += 1
        receipts += receiptBatch.receipts
        guard receiptBatch.isLast else { return .acknowledge }
        isWhole = true
        return .isWhole(receipts)
    }
}
