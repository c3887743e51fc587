import Glibc

/// The CPU cores that this process may use, and the numbers of threads that follow from them.
package struct Cores: Sendable, Equatable {
    package static let variable = "CHAPPE_CORES"
    package static let allowed = 1...1024

    /// A core needs about 4 threads and 8 files. The rest is for requests and connections.
    static let (threadsEach, filesEach) = (8, 32)
    /// On any number of cores, an idle node has about 35 threads.
    private static let threadsFixed = 64
    /// With this many, DNS lookups get all their sockets too.
    private static let filesAdvisedEach = 512

    package static let one = Cores(online: 1) { _ in "" }
    package static let usable = offered.withinLimits(read: ControlGroups.read)

    /// The value of `CHAPPE_CORES`, or else the lowest of the CPU affinity and the quotas of the cgroups.
    private static let offered =
        stated.flatMap(Cores.init(stated:))
        ?? Cores(online: sysconf(CInt(_SC_NPROCESSORS_ONLN)), read: ControlGroups.read)

    /// Why cores stay unused, or `CHAPPE_CORES` is ignored.
    package static var warning: String? {
        guard usable == offered else {
            let effect =
                usable.lacksThreads
                ? "the node can stall at its limit of threads"
                : "the node uses only \(usable.count) of \(offered.count) cores"
            return "\(effect); allow it at least "
                + "\(threadsFixed + offered.count * threadsEach) threads (TasksMax, pids.max, ulimit -u) "
                + "and \(offered.count * filesAdvisedEach) open files (LimitNOFILE, ulimit -n)"
        }
        guard let stated, Cores(stated: stated) == nil else { return nil }
        return "\(variable) is ignored: set it to a whole number from 1 to \(allowed.upperBound)"
    }

    private static var stated: String? { getenv(variable).map { String(cString: $0) } }

    /// A quota can allow part of a core.
    private(set) var capacity: Double
    /// The limit of threads is too low even for one core.
    private(set) var lacksThreads = false

    package var count: Int { Int(capacity.rounded(.up)) }

    package var eventLoops: Int { count }
    /// For a node with the filter on, which needs a quarter of the cores or more. Fewer loops handle more events in each turn.
    package var eventLoopsBesideFilter: Int { max(1, count - quarter) }
    /// DNS is about a sixth of a gateway's work.
    package var resolverThreads: Int { min(quarter, 16) }
    /// For RocksDB, which needs one to flush and one to compact.
    package var storeThreads: Int { min(max(2, quarter), 16) }
    /// For ZeroMQ, which encrypts the copies.
    package var linkThreads: Int { min(quarter, 16) }
    /// Guessed passwords must leave most cores to the mail.
    package var passwordThreads: Int { quarter }
    /// Crafted attachments must leave cores to the other mail.
    package var inspectionProcesses: Int { min(max(2, count / 2), 64) }
    /// Messages that may wait for the filter before the node refuses connections.
    package var filterBacklog: Int { max(512, 64 * count) }

    private var quarter: Int { (count + 3) / 4 }

    init?(stated: String) {
        guard let count = Int(stated), Self.allowed.contains(count) else { return nil }
        capacity = Double(count)
    }

    /// - Parameter read: The text of a file; empty if it is missing.
    init(online: Int, read: (String) -> String) {
        let mask = read("/proc/self/status").split(separator: "\n").first { $0.hasPrefix("Cpus_allowed:") }
        let affinity = mask?.drop { $0 != ":" }.reduce(0) { $0 + ($1.hexDigitValue?.nonzeroBitCount ?? 0) }
        let quotas = ControlGroups.values(
            of: "cpu", version1: ["cpu.cfs_quota_us", "cpu.cfs_period_us"], version2: ["cpu.max"], read: read)
        capacity = quotas.compactMap(Self.cores).reduce(Double(max(1, min(online, affinity ?? online))), min)
    }

    /// Fewer cores, if the process may not have the threads or open the files for all.
    func withinLimits(read: (String) -> String) -> Cores {
        let lines = read("/proc/self/limits").split(separator: "\n")
        func limit(_ name: String, isHard: Bool) -> Int {
            let words = lines.first { $0.hasPrefix(name) }?.dropFirst(name.count).split(separator: " ")
            return words?.dropFirst(isHard ? 1 : 0).first.flatMap { Int($0) } ?? .max
        }
        let groups = ControlGroups.values(
            of: "pids", version1: ["pids.max"], version2: ["pids.max"], read: read)
        let threads = groups.joined().compactMap { Int($0) }.reduce(
            limit("Max processes", isHard: false), min)
        // The node raises its soft limit of files itself.
        let byFiles = limit("Max open files", isHard: true) / Self.filesEach
        let byThreads = (threads - Self.threadsFixed) / Self.threadsEach
        var cores = self
        cores.capacity = min(capacity, Double(max(1, min(byThreads, byFiles))))
        cores.lacksThreads = byThreads < 1
        return cores
    }

    /// A quota divided by its period.
    private static func cores(in words: [Substring]) -> Double? {
        guard words.count == 2, let quota = Int(words[0]), let period = Int(words[1]), quota > 0, period > 0
        else { return nil }
        return Double(quota) / Double(period)
    }
}
