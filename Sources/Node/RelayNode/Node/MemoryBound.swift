import AdminProtocol
import Delivery
import EventRecording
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
    private static let parsedMessageOctets = 96 << 10

    let octets: Int
    private let limit: MemoryLimit

    init(_ configuration: Configuration, limit: MemoryLimit = .current, cores: Cores = .usable) {
        let intake = configuration.intake
        let filter = Self.filterTableOctets + 2 * cores.filterBacklog * Self.parsedMessageOctets
        let parts: [Int] = [
            Self.programOctets, cores.count * Self.coreOctets, Self.tableOctets,
            configuration.filter.mode == .off ? 0 : filter,
            intake.sessions(within: limit) * Self.sessionOctets,
            intake.octetsInFlight(within: limit),
            // The bodies of HTTP requests have a budget of their own, in which the largest must fit.
            configuration.listeners.contains(where: \.isHTTP) ? intake.octetsInFlight : 0,
            NodePlan.store(configuration.queue, memory: limit).memoryOctetsMost,
            limit.budget(default: DeliverySettings.freshOctetsUsual),
            configuration.events.waitingOctets ?? EventFile.Settings(path: "").waitingOctets,
        ]
        (octets, self.limit) = (parts.reduce(0, +), limit)
    }

    var problems: [NodeStatus.Problem] {
        guard let allowed = limit.octets, allowed < octets else { return [] }
        return [
            NodeStatus.Problem(
                .degraded,
                "the node may need \(octets >> 20) MiB of memory under load, but its limit is \(allowed >> 20) MiB",
                advice: "raise the memory limit of the container or service, and restart it", isAdvisory: true
            )
        ]
    }
}
