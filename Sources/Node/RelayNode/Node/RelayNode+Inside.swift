import Glibc
import LocalSubmission
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import SMTPTransport
import SmallFiles
import Synchronization

extension RelayNode {
    /// Writes down where programs of this machine hand in mail, for everybody to read.
    ///
    /// Without it `chappe-sendmail` takes the node for stopped, and spools all mail.
    func publishInsideAddress() {
        let inForce = inForce.withLock { $0 }
        // A drained node's listeners come back where they were.
        guard !inForce.isDraining else { return }
        let listeners = inForce.openListeners.map { ($0.configuration, $0.listener.port) }
        let socket = inForce.plan.configuration.admin.socket
        let address = InsideAddress.best(of: listeners)
        let text = "\(address?.description ?? InsideAddress.absent)\n"
        let runtime = getenv("RUNTIME_DIRECTORY").map { String(cString: $0) }
        for folder in InsideAddress.folders(socket: socket, runtime: runtime) {
            let path = "\(folder)/\(InsideAddress.fileName)"
            do { try SmallFile(path).replace(with: Array(text.utf8), mode: 0o644) } catch {
                NodeLog.say(
                    "warning: \(path) cannot be written, so sendmail does not find the node: \(error)")
            }
        }
    }
}

extension InsideAddress {
    /// Where the address is written: beside the socket for operators, and where the service unit has made a folder for
    /// the node, since `sendmail` looks there wherever the socket is.
    ///
    /// - Parameter runtime: RUNTIME_DIRECTORY of systemd.exec(5): one folder, or several with colons between them.
    static func folders(socket: String, runtime: String?) -> [String] {
        let beside = NodeFolders.parent(of: socket)
        guard let made = runtime?.split(separator: ":").first.map(String.init), made != beside else {
            return [beside]
        }
        return [beside, made]
    }

    /// The listener that programs of this machine reach best: of the kind `inside`, without TLS, on loopback if one is, and
    /// not one that awaits a PROXY header from them.
    static func best(of listeners: [(ListenerConfiguration, UInt16)]) -> InsideAddress? {
        var best: (address: InsideAddress, rank: Int)?
        for (configuration, port) in listeners
        where configuration.kind == .inside && configuration.tls != .implicit && !configuration.requiresTLS {
            for endpoint in configuration.endpoints where endpoint.port == port || endpoint.port == 0 {
                let (address, rank) = reachable(endpoint.address)
                guard !configuration.proxyPeers.contains(source(to: address)) else { continue }
                if rank < best?.rank ?? .max { best = (InsideAddress(address: address, port: port), rank) }
            }
        }
        return best?.address
    }

    /// Where a connection of this machine to one of its own addresses comes from.
    static func source(to address: IPAddress) -> IPAddress {
        if case .v4(let bits) = address, bits >> 24 == 127 { return .v4(0x7F00_0001) }
        return address
    }

    /// The address by which this machine reaches a listener, and how much others are to be preferred.
    private static func reachable(_ address: IPAddress) -> (IPAddress, rank: Int) {
        switch address {
        case .v4(0): (.v4(0x7F00_0001), 1)
        case .v6(high: 0, low: 0): (.v6(high: 0, low: 1), 1)
        case .v4(let bits) where bits >> 24 == 127: (address, 0)
        case .v6(high: 0, low: 1): (address, 0)
        default: (address, 2)
        }
    }
}
