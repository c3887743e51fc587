import MailValues
import QueueEngine

/// On shared hosting, each domain has its own MX name, so sites can share a server and its connection limit.
extension DispatchState {
    /// A remote address, as seen from one source address.
    struct Server: Hashable, Sendable {
        var address: String
        var source: SourceAddress
    }

    /// Counts a new connection. Above the limit of one site, the oldest idle connections of other sites close.
    mutating func connected(_ worker: Int, to address: String, _ effects: inout Effects) {
        let site = workers[worker].site
        guard sites[site].destination.isFromDNS else { return }
        let server = Server(address: address, source: sites[site].source)
        workers[worker].server = server
        serverWorkers[server, default: []].append(worker)
        closeIdle(at: server, beside: site, keeping: settings.limits.connectionsPerSite, &effects)
    }

    /// A server that refuses a connection may have a lower limit, so the idle connections of other sites close.
    mutating func refusedConnection(of worker: Int, _ effects: inout Effects) {
        let site = workers[worker].site
        for address in sites[site].destination.ranks.joined().flatMap(\.addresses) {
            closeIdle(
                at: Server(address: "\(address)", source: sites[site].source), beside: site, keeping: 0,
                &effects)
        }
    }

    private mutating func closeIdle(
        at server: Server, beside site: Int, keeping count: Int, _ effects: inout Effects
    ) {
        guard let all = serverWorkers[server], all.count > count else { return }
        let idle = all.filter {
            if case .idle = workers[$0].phase { workers[$0].site != site } else { false }
        }
        for worker in idle.prefix(all.count - count) {
            leaveServer(worker)
            close(worker, &effects)
        }
    }

    mutating func leaveServer(_ worker: Int) {
        guard let server = workers[worker].server.take() else { return }
        serverWorkers[server]?.removeAll { $0 == worker }
        if serverWorkers[server]?.isEmpty == true { serverWorkers[server] = nil }
    }
}
