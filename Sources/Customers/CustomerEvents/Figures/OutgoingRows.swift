import Figures

/// The rows that this node has changed, on their way to the other members.
struct OutgoingRows {
    /// If no holder confirms them, the rows of older rounds reach the members only by the broadcast.
    static let unconfirmedRoundsMost = 32

    private var unsent: [SheetKey: Sheet] = [:]
    private var withoutBackup: [SheetKey: Sheet] = [:]
    private var unconfirmed: [(round: Int, parts: [(SheetKey, Sheet)])] = []

    mutating func add(_ parts: [(SheetKey, Sheet)], round: Int) {
        for (key, part) in parts {
            unsent[key, default: Sheet()].raise(to: part)
            withoutBackup[key, default: Sheet()].raise(to: part)
        }
        if unconfirmed.count == Self.unconfirmedRoundsMost { unconfirmed.removeFirst() }
        unconfirmed.append((round, parts))
    }

    /// For the broadcast: one record for each sheet.
    mutating func takeUnsent() -> [[UInt8]] {
        withoutBackup = [:]
        return exchange(&unsent, with: [:]).map(Self.record)
    }

    /// For the one member that gets the rows before the broadcast.
    mutating func takeBackup() -> [[UInt8]] { exchange(&withoutBackup, with: [:]).map(Self.record) }

    /// For a holder of copies. If not all rows fit, the newest ones go.
    func unconfirmed(octetsMost: Int) -> (octets: [UInt8], round: Int) {
        var octets: [UInt8] = []
        for (key, part) in unconfirmed.reversed().flatMap(\.parts) {
            let record = Self.record(key, part)
            guard octets.count + record.count <= octetsMost else { break }
            octets += record
        }
        return (octets, unconfirmed.last?.round ?? 0)
    }

    mutating func confirm(through round: Int) { unconfirmed.removeAll { $0.round <= round } }

    private static func record(_ key: SheetKey, _ sheet: Sheet) -> [UInt8] {
        var record: [UInt8] = []
        SheetBatch.append(key, sheet.octets, to: &record)
        return record
    }
}
