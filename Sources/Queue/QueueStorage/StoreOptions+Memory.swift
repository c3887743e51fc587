import StoreFiles

extension StoreOptions {
    /// The read cache and all write buffers: `DatabaseSettings` allows four for content, and three for each other family.
    package var memoryOctetsMost: Int {
        blockCacheOctets + 4 * contentBufferOctets + 3 * (Family.allCases.count - 1) * smallBufferOctets
    }
}
