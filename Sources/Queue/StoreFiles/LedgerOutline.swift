package import MailValues

/// Which blocks of one table of the ledger can have lines of a message.
package struct LedgerOutline: Sendable {
    /// For each block, an id from that of its last line to that of the next block's first line.
    private let bounds: [QueueID]
    /// Tables of store format 1 have none.
    private let filter: PrefixFilter?

    package init(_ table: TableFile) throws(TableFile.Fault) {
        let properties = try table.properties()
        let trailerOctets = properties["rocksdb.index.key.is.user.key"] == [1] ? 0 : 8
        var bounds: [QueueID] = []
        _ = try table.dataBlocks { key in
            // RocksDB shortens these keys.
            let padded = key.dropLast(trailerOctets) + repeatElement(0, count: 16)
            padded.withUnsafeBytes {
                let (high, low) = $0.loadUnaligned(as: (UInt64, UInt64).self)
                bounds.append(QueueID(high: UInt64(bigEndian: high), low: UInt64(bigEndian: low)))
            }
        }
        self.bounds = bounds
        let hasPrefixes = properties["rocksdb.prefix.extractor.name"] == Array("rocksdb.CappedPrefix.5".utf8)
        filter = hasPrefixes ? table.filter().flatMap(PrefixFilter.init) : nil
    }

    /// Later blocks have no line before this id.
    package func blockCount(before id: QueueID) -> Int { min(firstBlock(of: id) + 1, bounds.count) }

    /// Nil if the table has no filter.
    package func blocks(of id: QueueID) -> Range<Int>? {
        guard let filter else { return nil }
        guard filter.mayContain(id) else { return 0..<0 }
        let first = firstBlock(of: id)
        return first..<(bounds[first...].firstIndex { $0 > id }.map { $0 + 1 } ?? bounds.count)
    }

    private func firstBlock(of id: QueueID) -> Int { bounds.firstIndex { $0 >= id } ?? bounds.count }
}
