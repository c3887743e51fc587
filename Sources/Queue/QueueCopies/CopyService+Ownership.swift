package import MailValues
import QueueEngine
import Synchronization
import Timers

extension CopyService: MailOwnership {
    /// A holder that is down must not keep an operator waiting.
    private static let promisePatience = Duration.seconds(2)

    package func awaitPromises() async {
        await progress.wait(atMost: Self.promisePatience) { self.hasAllPromises }
    }

    var hasAllPromises: Bool {
        let now = context.uptime()
        return store.state.withLock {
            $0.isLoaded && $0.links.allSatisfy { !$0.hasCopies || $0.term.rightUntil >= now }
        }
    }

    /// † The promise decides, because no call has failed yet right after a start or a freeze.
    package func possibleNewOwner(of id: QueueID) -> String? {
        let now = context.uptime()
        let holder = store.state.withLock { state -> NodeID? in
            guard let entry = state.entries[id], entry.mayBeAtHolder else { return nil }
            let link = state.links[entry.link]
            return link.term.rightUntil < now ? link.holder : nil
        }
        return holder.map(context.name(of:))
    }

    /// How many messages this node has given up to each member. Read it before a change, for `possibleNewOwners`.
    package var losses: [NodeID: Int] { store.state.withLock { $0.losses } }

    /// The names of the members that may have these messages, sorted.
    ///
    /// † A take-over that this node has learned of during the change shows only in its `losses`.
    package func possibleNewOwners(of ids: [QueueID], since old: [NodeID: Int]) -> [String] {
        let holders = ids.compactMap(possibleNewOwner)
        let gainers = losses.filter { $0.value > old[$0.key, default: 0] }.keys.map(context.name(of:))
        return Set(holders + gainers).sorted()
    }
}
