import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Synchronization

extension Dispatcher {
    /// The smarthosts and LMTP servers whose last lookup or connection failed, each with the reason.
    ///
    /// This visits every domain, so it is not part of `status`.
    package func failingRoutes() -> [String: String] {
        let now = seams.clock.now
        return state.withLock { $0.failingRoutes(now: now) }
    }
}

extension DispatchState {
    fileprivate func failingRoutes(now: Timestamp) -> [String: String] {
        guard scheduler.entryCount > scheduler.heldCount else { return [:] }
        // Waiting mail would have renewed an older failure.
        let oldest = now - settings.retry.retryDelayLongest
        var reasons: [String: String] = [:]
        for number in sites.places where sites.holds(number) {
            let site = sites[number]
            guard !site.destination.isFromDNS, let end = site.restEnd, end > oldest else { continue }
            for hop in site.destination.ranks.joined() {
                // A host's own text is left out, because it may repeat a password.
                reasons[HostPort(host: hop.name, port: hop.port).description] = site.lastFailure.map {
                    $0.isLocalReply ? $0.reply.text : "it replied \($0.reply.code)"
                }
            }
        }
        for place in domains.indices {
            guard case .resting(let end) = domains[place].kind, end > oldest else { continue }
            let index = DomainIndex(rawValue: UInt32(place))
            switch settings.routes.choosing(scheduler.route(index)).route(for: scheduler.domain(index)) {
            case .smarthost(let route), .lmtp(let route):
                for host in route.hosts { reasons[host.description] = "DNS gave no address" }
            case .mx, .refuse: break
            }
        }
        return reasons
    }
}
