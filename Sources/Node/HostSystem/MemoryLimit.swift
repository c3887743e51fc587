/// The memory that the container, the systemd unit or the machine allows, and the budgets that follow from it.
package struct MemoryLimit: Sendable, Equatable {
    package static let current = MemoryLimit(read: ControlGroups.read)
    package static let none = MemoryLimit(octets: nil)

    /// Below each of these limits, the budgets are halved once more.
    private static let steps = [3072 << 20, 2048 << 20, 1536 << 20]
    /// Version 1 of cgroups shows "no limit" as a number above this.
    private static let unlimited = 1 << 62

    /// Nil if there is no limit.
    package let octets: Int?
    /// It is the machine's memory, and no cgroup has a lower limit.
    package let isOfMachine: Bool

    package init(octets: Int?, isOfMachine: Bool = false) {
        (self.octets, self.isOfMachine) = (octets, isOfMachine)
    }

    init(read: (String) -> String) {
        let limits = ControlGroups.values(
            of: "memory", version1: ["memory.limit_in_bytes"], version2: ["memory.max", "memory.high"],
            read: read)
        let group = limits.joined().compactMap { Int($0) }.filter { $0 < Self.unlimited }.min()
        let total = read("/proc/meminfo").split(separator: "\n").first { $0.hasPrefix("MemTotal:") }
        let kibibytes = total?.split(separator: " ").dropFirst().first.flatMap { Int($0) }
        let machine = kibibytes.flatMap { (1..<Self.unlimited >> 10).contains($0) ? $0 << 10 : nil }
        octets = [group, machine].compactMap(\.self).min()
        isOfMachine = octets != group
    }

    /// Shrinks the default of a budget. A configured value stays.
    package func budget(_ configured: Int? = nil, default usual: Int) -> Int {
        configured ?? usual >> Self.steps.count { (octets ?? .max) < $0 }
    }
}
