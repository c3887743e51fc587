import Synchronization
import Timers

/// The changed rows also travel with the copies of the queue, so a holder has the count when it drops a copy.
extension FigureService {
    /// Counting can read the disk. If that hangs, the copies go without the newest rows.
    private static let countingWait = Duration.milliseconds(250)

    package func unconfirmed(octetsMost: Int) async -> (octets: [UInt8], round: Int) {
        _ = await Timeout.answer(within: Self.countingWait) { await self.count() }
        return outgoing.withLock { $0.unconfirmed(octetsMost: octetsMost) }
    }

    package func confirm(through round: Int) { outgoing.withLock { $0.confirm(through: round) } }

    package func adopt(counts: ArraySlice<UInt8>) { receive(counts) }
}
