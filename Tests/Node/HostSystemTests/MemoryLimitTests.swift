import Testing

@testable import HostSystem

@Suite("MemoryLimit") struct MemoryLimitTests {
    @Test(
        "the lowest limit of the cgroups counts",
        arguments: [
            ("0::/pod/node", 500), ("0::/unit", 300), ("4:memory:/docker\n0::/", 700), ("4:memory:/", nil),
            ("", nil),
        ]
            as [(String, Int?)])
    func reading(groups: String, octets: Int?) {
        let files = [
            "/proc/self/cgroup": groups, "/sys/fs/cgroup/memory.max": "max\n",
            "/sys/fs/cgroup/pod/memory.max": "500\n", "/sys/fs/cgroup/pod/node/memory.max": "900\n",
            "/sys/fs/cgroup/unit/memory.high": "300\n",
            "/sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
            "/sys/fs/cgroup/memory/docker/memory.limit_in_bytes": "700\n",
        ]
        #expect(MemoryLimit { files[$0] ?? "" }.octets == octets)
    }

    @Test(
        "the machine's memory counts if no cgroup has less",
        arguments: [(1000, 1000, true), (3000, 2048, false)])
    func machine(total: Int, kibibytes: Int, isOfMachine: Bool) {
        let files = [
            "/proc/meminfo": "MemTotal:        \(total) kB\nMemFree:   5 kB\n",
            "/proc/self/cgroup": "0::/unit",
            "/sys/fs/cgroup/unit/memory.max": "2097152\n",
        ]
        #expect(
            MemoryLimit { files[$0] ?? "" } == MemoryLimit(octets: kibibytes << 10, isOfMachine: isOfMachine))
    }

    @Test("only a default shrinks", arguments: [(3072, 80), (2048, 40), (1536, 20), (1024, 10), (1, 10)])
    func shrinking(mebibytes: Int, budget: Int) {
        let limit = MemoryLimit(octets: mebibytes << 20)
        #expect([nil, 80, 81].map { limit.budget($0, default: 80) } == [budget, 80, 81])
    }
}
