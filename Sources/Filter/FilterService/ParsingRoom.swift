package import HostSystem
import Timers

/// Limits the parsed messages in memory. A parsed message is several times its size, and may wait long for DNS or a scanner.
///
/// Each range of sizes has its own places, so that large messages do not delay small ones.
package struct ParsingRoom: Sendable {
    /// A message that gets no place in this time is deferred.
    static let waitLongest = Duration.seconds(60)

    private let ranges: [(sizeMost: Int, places: Slots)]
    /// An estimate for the case that all places are taken.
    package let memoryOctets: Int

    package init(cores: Cores = .usable, memory: MemoryLimit = .current) {
        let unit = memory.budget(default: cores.filterBacklog / 8)
        let all: [(sizeMost: Int, count: Int, octets: Int)] = [
            (32 << 10, max(256, 16 * unit), 96 << 10), (256 << 10, 4 * unit, 768 << 10),
            (.max, unit, 3 << 20),
        ]
        ranges = all.map { ($0.sizeMost, Slots($0.count)) }
        memoryOctets = all.reduce(0) { $0 + $1.count * $1.octets }
    }

    var waitingSmallMessages: Int { ranges[0].places.waitingCount }

    /// The caller opens the latch to free the place. Nil if none became free.
    func enter(size: Int, within wait: Duration = waitLongest) async -> Latch? {
        await ranges.first { size <= $0.sizeMost }?.places.take(within: wait)
    }
}
