import AdminProtocol
import Delivery
import EventRecording
import FilterService
import FilterValues
import HostSystem
import NodeConfiguration
import QueueStorage

/// The memory that the node's process needs if all its buffers and caches are full.
///
/// It leaves out child processes, and what grows with the stored data: queued mail, customers and suppressions.
struct MemoryBound {
    // These sizes are estimates. `ops/bench/overload` compares their sum with a real node.
    private static let programOctets = 112 << 20
    private static let coreOctets = 8 << 20
    /// DNS, TLS sessions and policies, reputation, figures, and what waits for other members.
    private static let tableOctets = 192 << 20
    /// Senders, contacts, campaigns and lessons.
    private static let filterTableOctets = 320 << 20
    private static let sessionOctets = 32 << 10
    private static let transferOctetsLeast = 32 << 20

    let octets: Int
    /// For large messages that are being sent: half of what the limit leaves, because queued mail needs memory too.
    let transferOctets: Int
    private let configuration: Configuration
    private let limit: MemoryLimit
    private let cores: Cores

    init(_ configuration: Configuration, limit: MemoryLimit = .current, cores: Cores = .usable) {
        let intake = configuration.intake
        let filter = Self.filterTableOctets + ParsingRoom(cores: cores, memory: limit).memoryOctets
        let parts: [Int] = [
            Self.programOctets, cores.count * Self.coreOctets, Self.tableOctets,
            configuration.filter.mode == .off ? 0 : filter,
            intake.sessions(within: limit) * Self.sessionOctets,
            intake.octetsInFlight(within: limit),
            // The bodies of HTTP requests have a budget of their own, in which the largest must fit.
            configuration.listeners.contains(where: \.isHTTP) ? intake.octetsInFlight(within: .none) : 0,
            NodePlan.store(configuration.queue, memory: limit).memoryOctetsMost,
            limit.budget(default: DeliverySettings.freshOctetsUsual),
            configuration.events.waitingOctets ?? EventFile.Settings(path: "").waitingOctets,
        ]
        let others = parts.reduce(0, +)
        transferOctets = min(
            max(((limit.octets ?? .max) - others) / 2, Self.transferOctetsLeast),
            DeliverySettings.transferOctetsUsual)
        octets = others + transferOctets
        (self.configuration, self.limit, self.cores) = (configuration, limit, cores)
    }

    var problems: [NodeStatus.Problem] {
        guard let allowed = limit.octets, allowed < octets else { return [] }
        // A higher limit also raises the budgets.
        let enough = ((allowed >> 30 + 1)...).first {
            MemoryBound(configuration, limit: MemoryLimit(octets: $0 << 30), cores: cores).octets <= $0 << 30
        }
        let saving = largestSaving.flatMap { $0.octets >= octets - allowed ? ", or \($0.advice)" : nil } ?? ""
        let need = "the node may need \(octets >> 20 + 1) MiB of memory under load"
        // A small machine may have swap, and its users seldom cause that load.
        guard !limit.isOfMachine else {
            return [
                .init(
                    .ok, "\(need), but the machine has \(allowed >> 20) MiB",
                    advice: "add memory\(saving)")
            ]
        }
        return [
            NodeStatus.Problem(
                .degraded, "\(need), but its limit is \(allowed >> 20) MiB",
                advice: "raise the memory limit to \(enough ?? 0) GiB\(saving); then restart the node",
                isAdvisory: true)
        ]
    }

    /// The change that lowers the bound most: one setting back to its default, or a single CPU.
    private var largestSaving: (octets: Int, advice: String)? {
        func saving(cores: Cores, _ change: (inout Configuration) -> Void = { _ in }) -> Int {
            var smaller = configuration
            change(&smaller)
            return octets - MemoryBound(smaller, limit: limit, cores: cores).octets
        }
        let settings: [(name: String, reset: (inout Configuration) -> Void)] = [
            ("limits.sessions", { $0.intake.sessionsTotal = nil }),
            ("limits.octets-in-flight", { $0.intake.octetsInFlight = nil }),
            ("queue.ledger-size", { $0.queue.ledgerOctets = nil }),
            ("queue.content-buffer", { $0.queue.contentBufferOctets = nil }),
        ]
        let savings = settings.map { (saving(cores: cores, $0.reset), "lower `\($0.name)`") }
        return (savings + [(saving(cores: .one), "allow fewer CPUs")]).max { $0.0 < $1.0 }
    }

    /// For the log at the start.
    func warnings(files: Int = .max) -> [String] {
        let intake = configuration.intake
        func values(_ limit: MemoryLimit) -> [String] {
            let buffer = NodePlan.store(configuration.queue, memory: limit).contentBufferOctets
            return [
                "`limits.sessions` is \(intake.sessions(within: limit, files: files))",
                "`limits.octets-in-flight` is \(intake.octetsInFlight(within: limit) >> 20)MiB",
                "`queue.content-buffer` is \(buffer >> 20)MiB",
            ]
        }
        let shrunk = values(limit).filter { !values(.none).contains($0) }
        let cut = shrunk.isEmpty ? [] : ["because of the memory limit, " + shrunk.joined(separator: ", ")]
        let sessions = intake.sessions(within: limit, files: files)
        let byFiles =
            sessions < intake.sessions(within: limit)
            ? ["because of the limit of \(files) open files, `limits.sessions` is \(sessions)"] : []
        return cut + byFiles + problems.map { "\($0.what); \($0.advice ?? "")" }
    }
}
