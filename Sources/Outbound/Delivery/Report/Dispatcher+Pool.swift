import QueueEngine
import SourceAddresses

extension DispatchState {
    /// The pool that an entry waits in. Nil for mail to our own servers.
    func outgoingPool(of slot: Slot) -> String? {
        let domain = scheduler.domainIndex(slot)
        guard !settings.staysInside(scheduler.domain(domain), route: scheduler.route(domain)) else {
            return nil
        }
        return sources.name(of: poolNumber(domain))
    }
}

extension Dispatcher {
    func placeWithPool(of part: Record.Part) -> AttemptPlace {
        var place = part.place
        place.pool = state.withLock { $0.outgoingPool(of: part.work.slot) }
        return place
    }
}
