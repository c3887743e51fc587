import Glibc

/// The CPU cores that this process may use, and the numbers of threads that follow from them.
package struct Cores: Sendable, Equatable {
    package static let variable = "CHAPPE_CORES"
    package static let allowed = 1...1024

    /// The value of `CHAPPE_CORES`, or else the lowest of the CPU affinity and the quotas of the cgroups.
    package static let usable =
        stated.flatMap(Cores.init(stated:))
        ?? Cores(online: sysconf(CInt(_SC_NPROCESSORS_ONLN))) {
            String(decoding: (try? TextFile.read($0)) ?? [], as: UTF8.self)
        }

    /// Why `CHAPPE_CORES` is ignored, if it is.
    package static var warning: String? {
        guard let stated, Cores(stated: stated) == nil else { return nil }
        return "\(variable) is ignored: set it to a whole number from 1 to \(allowed.upperBound)"
    }

    private static var stated: String? { getenv(variable).map { String(cString: $0) } }

    package let count: Int

    package var eventLoops: Int { count }
    /// DNS is about a sixth of a gateway's work.
    package var resolverThreads: Int { min(quarter, 16) }
    /// For RocksDB, which needs one to flush and one to compact.
    package var storeThreads: Int { min(max(2, quarter), 16) }
    /// For ZeroMQ, which encrypts the copies.
    package var linkThreads: Int { min(quarter, 16) }
    /// Guessed passwords must leave most cores to the mail.
    package var passwordThreads: Int { quarter }

    private var quarter: Int { (count + 3) / 4 }

    init?(stated: String) {
        guard let count = Int(stated), Self.allowed.contains(count) else { return nil }
        self.count = count
    }

    /// - Parameter read: The text of a file; empty if it is missing.
    init(online: Int, read: (String) -> String) {
        let mask = read("/proc/self/status").split(separator: "\n").first { $0.hasPrefix("Cpus_allowed:") }
        let affinity = mask?.drop { $0 != ":" }.reduce(0) { $0 + ($1.hexDigitValue?.nonzeroBitCount ?? 0) }
        let quotas = read("/proc/self/cgroup").split(separator: "\n").flatMap { Self.quotas(of: $0, read) }
        count = max(1, quotas.reduce(min(online, affinity ?? online), min))
    }

    /// The quotas of a cgroup and of those above it, rounded up. The line is `number:controllers:path` (cgroups(7)).
    private static func quotas(of line: Substring, _ read: (String) -> String) -> [Int] {
        let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
        guard fields.count == 3, fields[1].isEmpty || fields[1].split(separator: ",").contains("cpu") else {
            return []
        }
        let (root, files) =
            fields[1].isEmpty
            ? ("/sys/fs/cgroup", ["cpu.max"])
            : ("/sys/fs/cgroup/cpu", ["cpu.cfs_quota_us", "cpu.cfs_period_us"])
        let names = fields[2].split(separator: "/")
        return (0...names.count).compactMap { depth in
            let folder = names[..<depth].reduce(root) { "\($0)/\($1)" }
            let words = files.flatMap { read("\(folder)/\($0)").split(whereSeparator: \.isWhitespace) }
            guard words.count == 2, let quota = Int(words[0]), let period = Int(words[1]), quota > 0,
                period > 0
            else { return nil }
            return (quota - 1) / period + 1
        }
    }
}
