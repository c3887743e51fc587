import DNSRecords
import DNSResolution
import FilterValues
import Glibc
import Intake
import MailValues
import MilterAndSpamdProtocols
package import NodeConfiguration
import Pacing
import PeerSockets
import SMTPTransport
import SharedLimits
import Timers
import VirusProtocols

/// Finds settings that are valid but do not work, before the members switch to them.
///
/// Only what has changed is tried, so that a server that is down does not block other changes.
extension RelayNode {
    private static let probeTimeout = Duration.seconds(5)

    package func obstacles(to new: Configuration) async -> [String] {
        let old = configuration
        async let dns = Self.resolverObstacles(new.dns, since: old.dns)
        async let servers = Self.serverObstacles(new, since: old)
        let hasNewEtcd = new.coordinator == .etcd && (old.coordinator != .etcd || new.etcd != old.etcd)
        let etcd = hasNewEtcd ? await coordinator.obstacle(toUsing: new.etcd).map { [$0] } ?? [] : []
        return await dns + etcd + servers + Self.portObstacles(new, since: old)
    }

    private static func resolverObstacles(
        _ new: DNSConfiguration, since old: DNSConfiguration
    ) async -> [String] {
        var zones = new.stubZones.filter { old.stubZones[$0] != $1 }.map { ("dns.stub-zones", $0.key.name) }
        // The zone `arpa` is signed, so the lookup also fails at a resolver that does not support DNSSEC.
        if new.forwarders != old.forwarders || new.trustAnchorFile != old.trustAnchorFile {
            zones.append(("dns.forward", "arpa"))
        }
        guard !zones.isEmpty else { return [] }
        var settings = NodePlan.resolver(new)
        settings.runningMode = NodePlan.resolver(old).mode
        let resolver: UnboundResolver
        do { resolver = try UnboundResolver(settings) } catch { return ["dns: \(error)"] }
        var found: [String] = []
        for (setting, zone) in zones where await !resolver.answers(in: zone, within: probeTimeout) {
            found.append(
                "\(setting): a test lookup in the zone \(zone) failed or timed out; "
                    + "check that the resolver runs, accepts queries from this machine and supports DNSSEC")
        }
        await resolver.close()
        return found
    }

    private static func serverObstacles(_ new: Configuration, since old: Configuration) async -> [String] {
        let known = Set(old.requiredServers.map(\.address))
        var found: [String] = []
        for (name, address) in new.requiredServers where !known.contains(address) {
            do { try await PeerSocket.connect(to: address, timeout: probeTimeout).close() } catch {
                found.append("\(name) at \(address): \(error); start it, or correct the address")
            }
        }
        return found
    }

    private static func portObstacles(_ new: Configuration, since old: Configuration) -> [String] {
        let used = old.boundEndpoints.map(\.endpoint)
        return new.boundEndpoints.filter { !used.contains($0.endpoint) }.compactMap { name, endpoint in
            // If this process has the port, only the address can be tried.
            let port = used.contains { $0.port == endpoint.port } ? 0 : endpoint.port
            do throws(ListenError) {
                _ = try BoundSocket(address: endpoint.address, port: port)
                return nil
            } catch {
                switch error {
                // The next process binds before it gives up its rights.
                case .cannotBind(_, String(cString: strerror(EACCES))): return nil
                case .cannotBind(_, let detail): return "\(name): cannot bind \(endpoint): \(detail)"
                }
            }
        }
    }
}

extension Configuration {
    fileprivate var boundEndpoints: [(name: String, endpoint: SocketEndpoint)] {
        var all = listeners.flatMap { each in each.endpoints.map { ("listener \(each.name)", $0) } }
        all += filter.serve.endpoints.map { ("filter.serve.\($0.rawValue)", $1) }
        if let web = admin.web.address { all.append(("admin.web.address", web)) }
        if let metrics = admin.metrics { all.append(("admin.metrics", metrics)) }
        return all
    }

    /// The servers without which mail is refused or held.
    fileprivate var requiredServers: [(name: String, address: NeighbourAddress)] {
        var all =
            milters.filter { $0.onFailure != .accept }.map { ("milter \($0.name)", $0.address) }
            + policyServices.filter { $0.onFailure != .accept }.map {
                ("policy service \($0.name)", $0.address)
            }
        all.append(("Dovecot", authentication.external.dovecot?.socket))
        let viruses = filter.viruses.scanning
        for engine in viruses.engines
        where [filter.mode, viruses.mode, engine.mode].allSatisfy({ $0 == .on })
            && engine.onFailure != .accept
        {
            all += engine.servers.map { ("virus scanner \(engine.name)", $0.socket) }
        }
        return all.compactMap { name, address in address.map { (name, $0) } }
    }
}

extension UnboundResolver {
    fileprivate func answers(in zone: String, within limit: Duration) async -> Bool {
        await Timeout.run(within: limit) {
            do throws(DNSError) {
                _ = try await self.mx("probe-\(UInt32.random(in: 0 ... .max)).\(zone)")
            } catch {
                guard case .noSuchName = error else { return false }
            }
            return !Task.isCancelled
        }
    }
}
