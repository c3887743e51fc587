import CustomerService
import HostSystem
import QueueCopies
import QueueStorage
import Synchronization
import Timers

extension RelayNode {
    private static let stallCheckInterval = Duration.seconds(2)

    /// While the disk hangs, the node refuses mail, and lets other members take over its queue and its role as writer.
    func watchForStalls() async {
        await repeating(every: Self.stallCheckInterval) {
            let stall = store.stall
            let isStalled = stall != nil
            guard copies.store.isStalled.load(ordering: .relaxed) != isStalled else { return }
            if !isStalled { returnFromStoreFailure() }
            copies.store.isStalled.store(isStalled, ordering: .releasing)
            copies.changes.request()
            customers.service.log.changed()
            NodeLog.say(
                stall.map { "error: \($0); the node refuses mail until it has" } ?? "the disk answers again")
        }
    }
}
