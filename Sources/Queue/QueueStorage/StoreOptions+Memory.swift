import StoreFiles

extension StoreOptions {
    /// The read cache and all write buffers: `DatabaseSettings` allows four for content, and three for each other family.
    package var memoryOctetsMost: Int {
        // The open tables of the ledger and their filters need up to this share of its size.
        ledgerOctets / 64 + LedgerLookup.cacheOctetsMost + blockCacheOctets + 4 * contentBufferOctets + 3
            * (Family.allCases.count - 1)
            * smallBufferOctets
    }
}
