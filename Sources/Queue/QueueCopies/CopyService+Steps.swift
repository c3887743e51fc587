package import MailValues
import Synchronization

/// The work of `run` as single steps, for a simulation that has its own time.
extension CopyService {
    /// Looks for new members, and gives messages without a holder one.
    package func stepMembers() async {
        if store.updateLinks() { await store.findBare() }
        _ = await store.assignHolders()
        await announceReplacedTerms()
        await holder.watch.review()
    }

    /// Does the next piece of this node's work as the other's owner. Returns whether more is waiting.
    package func step(toHolder node: NodeID) async -> Bool {
        guard let index = store.state.withLock({ $0.link(to: node) }) else {
            return false
        }
        return await store.step(index)
    }

    /// As `step(toHolder:)`, with several batches in flight. `next` gets their count, and chooses the one that arrives.
    package func stepWithWindow(toHolder node: NodeID, next: (Int) async throws -> Int?) async rethrows {
        guard let index = store.state.withLock({ $0.link(to: node) }) else { return }
        var batches: [CallWindow.Batch] = []
        store.openWindow(index)
        repeat {
            if !batches.isEmpty, let place = try await next(batches.count) {
                await store.send(batches.remove(at: place), index)
            }
            while let batch = store.takeBatch(index) { batches.append(batch) }
        } while !batches.isEmpty
        _ = await store.closeWindow(index)
    }

    package func step(aboutOwner node: NodeID) async -> Bool { await holder.step(node) }

    package func hasCopy(of id: QueueID) -> Bool {
        holder.state.withLock { $0.hasCopy(of: id) }
    }

    package func hasVoidCopy(of id: QueueID) -> Bool {
        holder.state.withLock { $0.voids.values.contains { $0.places[id] != nil } }
    }

    package func isTakingOver(_ id: QueueID) -> Bool {
        holder.state.withLock {
            $0.pairs.values.contains { $0.term.isTakenOver && $0.copies.places[id] != nil }
        }
    }

    /// Whether a holder may still have a copy that counts.
    package func hasHolder(_ id: QueueID) -> Bool { store.state.withLock { $0.entries[id] != nil } }
}
