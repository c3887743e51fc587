import ClusterInterface
import HandoverProtocol
package import MailValues
import QueueEngine
import Synchronization
import Timers

extension CopyService: MailOwnership {
    /// A command waits for a silent holder until its promise has ended, but within these limits.
    private static let promisePatience = Duration.seconds(2)...Duration.seconds(10)
    /// The timer's clock is finer than `uptime`.
    private static let clockSlack = Duration.milliseconds(100)

    package func awaitPromises(for ids: [QueueID]?) async {
        let begun = context.uptime()
        var end = begun + Self.promisePatience.lowerBound
        for index in unconfirmedLinks(of: ids, since: begun) ?? [] {
            store.feed(.commandWaits, index)
            store.wake(index)
            end = max(end, store.link(index, \.term.rightUntil))
        }
        let limit = min(end - begun + Self.clockSlack, Self.promisePatience.upperBound)
        await progress.wait(atMost: limit) { self.unconfirmedLinks(of: ids, since: begun) == [] }
        // A holder that runs is only slow, and will renew its promise.
        await progress.wait(atMost: max(.zero, Self.promisePatience.upperBound - (context.uptime() - begun)))
        { [self] in
            (unconfirmedLinks(of: ids, since: begun) ?? []).allSatisfy {
                context.member(store.link($0, \.holder))?.isAlive != true
            }
        }
    }

    package func flush() async -> [String] {
        let number = flushes.withLock {
            $0.requested += 1
            return $0.requested
        }
        let done: Void? = await Timeout.answer(within: Self.promisePatience.upperBound) { [self] in
            await flushTurns.run { [self] in
                let (requested, served) = flushes.withLock { $0 }
                guard served < number else { return }
                await sendChanges()
                flushes.withLock { $0.served = requested }
            }
        }
        return holderNames(where: done == nil ? \.hasUnconfirmedChanges : \.missesChanges)
    }

    /// The links whose holder may take one of the messages over without a change that is made now. Nil during the start.
    func unconfirmedLinks(of ids: [QueueID]?, since begun: Timestamp) -> [Int]? {
        let now = context.uptime()
        return store.state.withLock { state in
            guard state.isLoaded else { return nil }
            let named = ids.map { Set($0.compactMap { state.entries[$0]?.link }) }
            return state.links.indices.filter {
                named?.contains($0) ?? state.links[$0].hasCopies
            }.filter { !state.links[$0].term.isSafeToChange(since: begun, now: now) }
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

    package func isAlone(with id: QueueID) -> Bool { store.state.withLock { $0.isAlone(with: id) } }

    /// Whether copies are about to become this node's own mail. A change of its queue does not cover them yet.
    package var isTakingOver: Bool {
        holder.state.withLock { state in
            state.pairs.contains { owner, pair in
                !pair.copies.places.isEmpty && (pair.term.isTakenOver || state.gone[owner] == .evicted)
            }
        }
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
