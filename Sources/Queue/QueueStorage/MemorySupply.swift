import Glibc
import Synchronization
import Threads

/// Pre-faults the memory that RocksDB's write buffers will take next, so that the writer has fewer page faults.
///
/// The first use of a page costs more than the copy into it. A second thread therefore takes a few blocks from `malloc`,
/// has their pages mapped, and frees them. tcmalloc gives such blocks to the next thread that asks (decision 58).
/// Only the writer's thread may call `used`.
final class MemorySupply {
    /// A write buffer grows by blocks of at most this size.
    private static let blockOctets = 1 << 20
    private static let blockCount = 3
    /// `MADV_POPULATE_WRITE` of Linux 5.14, which Glibc's module lacks.
    private static let populateWrite: Int32 = 23

    private final class Work: Sendable { let isPending = Atomic(false) }

    private let thread = ThreadExecutor(name: "store-memory")
    private let work = Work()
    private var octetsUsed = 0

    deinit { thread.stop() }

    func used(_ octets: Int) {
        octetsUsed += octets
        guard octetsUsed >= Self.blockOctets, !work.isPending.exchange(true, ordering: .relaxed) else {
            return
        }
        octetsUsed = 0
        thread.run { [work] in
            Self.prepareBlocks()
            work.isPending.store(false, ordering: .relaxed)
        }
    }

    /// If this fails, the writer only has more work.
    private static func prepareBlocks() {
        let blocks = (0..<blockCount).compactMap { _ in aligned_alloc(Int(getpagesize()), blockOctets) }
        for block in blocks { madvise(block, blockOctets, populateWrite) }
        for block in blocks { free(block) }
    }
}
