import StoreFiles

extension StoreOptions {
    /// The read cache and all write buffers: `DatabaseSettings` allows four for content, and three for each other family.
    package var memoryOctetsMost: Int {
        let buffers = 4 * contentBufferOctets + 3 * (Family.allCases.count - 1) * smallBufferOctets
        // The open tables of the ledger and their filters need up to a 64th of its size. A scan copies its buffers.
        let ledger = ledgerOctets / 64 + LedgerLookup.cacheOctetsMost + 3 * ledgerBufferOctets
        return blockCacheOctets + buffers + ledger
    }
}
