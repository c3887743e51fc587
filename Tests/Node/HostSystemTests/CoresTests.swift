import Testing

@testable import HostSystem

@Suite("Cores") struct CoresTests {
    @Test(
        "the lowest of the affinity and the quotas counts",
        arguments: [
            ("ff,ffffffff", "0::/free", 40), ("1,00000005", "0::/free", 3),
            ("ffffffff,ffffffff,ffffffff", "", 64), ("ffff", "0::/slice/unit", 3), ("3", "0::/slice/unit", 2),
            ("ffff", "0::/slice/small", 1), ("ffff", "4:cpu,cpuacct:/docker/a\n0::/", 6),
            ("ffff", "4:cpuset:/docker/a", 16), ("ffff", "0::/broken\nnonsense", 16),
        ])
    func usable(mask: String, groups: String, count: Int) {
        let files = [
            "/proc/self/status": "Name:\tchapped\nCpus_allowed:\t\(mask)\nCpus_allowed_list:\t0\n",
            "/proc/self/cgroup": groups,
            "/sys/fs/cgroup/slice/cpu.max": "250000 100000\n",
            "/sys/fs/cgroup/slice/unit/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/slice/small/cpu.max": "1000 100000\n",
            "/sys/fs/cgroup/broken/cpu.max": "5 0\n",
            "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "600000\n",
            "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
            "/sys/fs/cgroup/cpu/docker/cpu.cfs_quota_us": "-1\n",
            "/sys/fs/cgroup/cpu/docker/cpu.cfs_period_us": "100000\n",
        ]
        #expect(Cores(online: 64) { files[$0] ?? "" }.count == count)
    }

    @Test(
        "the numbers of threads follow the cores",
        arguments: [("1", [1, 1, 2, 1]), ("32", [32, 8, 8, 8]), ("128", [128, 16, 16, 32])])
    func threads(stated: String, counts: [Int]) throws {
        let cores = try #require(Cores(stated: stated))
        #expect(
            [cores.eventLoops, cores.resolverThreads, cores.storeThreads, cores.passwordThreads] == counts)
    }

    @Test(
        "the event loops leave a quarter of the cores to the filter",
        arguments: zip([1, 2, 4, 32], [1, 1, 3, 24]))
    func loopsBesideFilter(cores: Int, loops: Int) {
        #expect(Cores(stated: "\(cores)")?.eventLoopsBesideFilter == loops)
    }

    @Test(
        "low limits of threads and open files leave cores unused",
        arguments: [
            ("unlimited", "max", 524_288, 256), ("512", "max", 524_288, 56), ("4096", "1024", 524_288, 120),
            ("unlimited", "max", 2048, 64), ("4", "max", 2048, 1),
        ])
    func limits(processes: String, tasks: String, openFiles: Int, count: Int) {
        let files = [
            "/proc/self/limits":
                "Max processes   \(processes)   unlimited   processes\nMax open files   1024   \(openFiles)   files\n",
            "/proc/self/cgroup": "0::/pod/node", "/sys/fs/cgroup/pod/pids.max": tasks + "\n",
        ]
        #expect(Cores(stated: "256")?.withinLimits { files[$0] ?? "" }.count == count)
    }

    @Test("a node with one core needs 72 threads", arguments: [71, 72])
    func fewThreads(limit: Int) {
        let cores = Cores.one.withinLimits {
            $0 == "/proc/self/limits" ? "Max processes   \(limit)   max" : ""
        }
        #expect(cores.lacksThreads == (limit < 72))
    }

    @Test("only a whole number from 1 to 1024 sets the cores", arguments: ["", "0", "1025", "1.5", "all"])
    func invalid(stated: String) { #expect(Cores(stated: stated) == nil) }
}
