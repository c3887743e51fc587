import Bounces
package import MailValues
import QueueEngine
package import SourceAddresses

extension Dispatcher: SourceUser {
    package func takeSourceReport() -> SourceReport { state.withLock { $0.sources.takeReport() } }

    package func apply(_ conditions: [IPAddress: SourceCondition]) {
        retryDeferred(of: change { state, effects in state.adopt(conditions, &effects) })
    }

    /// Counts the results of an attempt from a pool's address, and defers those that only block that address.
    ///
    /// - Returns: Whether the entry should be retried at once, from another address.
    func review(
        _ results: inout [RecipientResult], of work: Work, from source: IPAddress, worker: Int
    ) -> Bool {
        // A host that accepts one recipient does not block the address.
        let mayBeBlocked = !results.contains { $0.kind == .delivered }
        var blocking: Reply?
        var counts = SourceReport.Counts()
        for index in results.indices {
            let reply = results[index].reply
            if mayBeBlocked, results[index].isAnswer,
                reply == blocking || knownReplies.isBlock(reply, of: source)
            {
                results[index].kind = .deferred
                blocking = reply
            }
            switch results[index].kind {
            case .delivered: counts.delivered += 1
            case .bounced: counts.bounced += 1
            case .deferred, .withheld: counts.deferred += 1
            }
        }
        defer { if blocking != nil { seams.sourceRefused?() } }
        return change { state, effects in
            state.sources.count(counts, from: source)
            return blocking.map { state.blocked(worker, $0, causedBy: work.id, &effects) } ?? false
        }
    }
}
