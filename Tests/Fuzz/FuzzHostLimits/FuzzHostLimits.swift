@testable import HostSystem

/// Any text is read as the kernel's files about cores, their load and memory.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let text = String(decoding: UnsafeBufferPointer(start: data, count: count), as: UTF8.self)
    _ = CoreSlack.use(inStat: text).idlePercent
    for (groups, others) in [("0::/\n1:cpu,memory:/", text), (text, "1 2")] {
        func read(_ path: String) -> String { path == "/proc/self/cgroup" ? groups : others }
        precondition((1...64).contains(Cores(online: 64, read: read).count), "a limit only lowers the cores")
        precondition((1...8).contains(MemoryLimit(read: read).budget(default: 8)), "a budget only shrinks")
    }
    return 0
}
