internal import CTCMalloc
import Glibc
import HostSystem

/// Sets up tcmalloc, the daemon's allocator, and has it return unused memory. Decision 58 has the reasons and figures.
struct Heap {
    /// The start of the heap, which asks for huge pages. A page takes memory only after its first use.
    private static let hugePageOctets = 512 << 20
    /// For the free objects that the threads keep for themselves.
    private static let threadCacheOctetsEachCore = 4 << 20
    private static let threadCacheProperty = "tcmalloc.max_total_thread_cache_bytes"
    /// Memory is returned once it has been free for this long. Under load, the write buffers use it again sooner.
    private static let unusedSecondsLeast = 30
    private static let keptOctets = 32 << 20
    /// The library holds its lock while it returns memory. It returns whole free spans, so one call can exceed this.
    private static let returnedOctetsEachSecond = 32 << 20

    private var freeOctetsBySecond = [Int](repeating: 0, count: unusedSecondsLeast)

    /// Call it before the first thread starts.
    static func prepare() {
        let cache = max(value(of: threadCacheProperty), threadCacheOctetsEachCore * Cores.usable.count)
        MallocExtension_SetNumericProperty(threadCacheProperty, cache)
        // The library has no option for huge pages. But it keeps the addresses of a freed block, and uses them next.
        guard !hasAddressLimit, let block = aligned_alloc(Int(getpagesize()), hugePageOctets) else { return }
        madvise(block, hugePageOctets, MADV_HUGEPAGE)
        free(block)
    }

    /// Call it once a second. On its own, the library returns almost nothing.
    mutating func returnUnusedMemory() {
        freeOctetsBySecond = freeOctetsBySecond.dropFirst() + [Self.value(of: "tcmalloc.pageheap_free_bytes")]
        guard let unused = freeOctetsBySecond.min(), unused > Self.keptOctets else { return }
        MallocExtension_ReleaseToSystem(min(unused - Self.keptOctets, Self.returnedOctetsEachSecond))
    }

    /// Such a limit also counts addresses that are not in use.
    private static var hasAddressLimit: Bool {
        [RLIMIT_DATA, RLIMIT_AS].contains { resource in
            var limit = rlimit()
            return getrlimit(__rlimit_resource_t(resource.rawValue), &limit) != 0 || limit.rlim_cur != .max
        }
    }

    private static func value(of property: String) -> Int {
        var value = 0
        MallocExtension_GetNumericProperty(property, &value)
        return value
    }
}
