import CustomerObjects
import HostSystem
import InjectService
import Intake
import MailValues
import NodeConfiguration
import SMTPProtocol
import SMTPTransport
import Synchronization

extension RelayNode {
    /// Lets clients in on every socket.
    func openListeners(_ sockets: [(ListenerConfiguration, BoundSocket)]) {
        for (configuration, socket) in sockets {
            let name = configuration.name
            var settings = SMTPListenerSettings(name: name, receivers: intake) { [self] facts in
                newSession(at: name, for: facts.client)
            }
            if configuration.isHTTP {
                settings.stream = { [self] in
                    await injection.serve($0, listener: name, limits: session(for: name).limits)
                }
            }
            settings.tls = certificates[name]
            settings.tlsUse = configuration.tls == .implicit ? .implicit : .onDemand
            settings.proxyPeers = configuration.proxyPeers
            settings.report = { NodeLog.say($0) }
            let listener = server.serve(socket, settings)
            inForce.withLock { $0.openListeners.append((configuration, listener)) }
            NodeLog.say(
                "listening: \(name) on \(SocketEndpoint(address: socket.address, port: listener.port))")
        }
    }

    /// Lets nobody in any more; unless it is for good, the ports stay ours.
    func closeListeners(forGood: Bool) async {
        let open = inForce.withLock { inForce in
            defer { inForce.openListeners = [] }
            if forGood { inForce.restingSockets = [] }
            return inForce.openListeners
        }
        for (configuration, listener) in open {
            let socket = await listener.close()
            guard !forGood else { continue }
            inForce.withLock { $0.restingSockets.append((configuration, socket)) }
        }
    }

    /// Takes a drain's closing back.
    func reopenListeners() async throws(NodeError) {
        let resting = inForce.withLock { exchange(&$0.restingSockets, with: []) }
        server.resume()
        for (configuration, resting) in resting {
            let socket: BoundSocket
            do { socket = try resting.resume() } catch {
                throw .part("listener \(configuration.name)", error)
            }
            openListeners([(configuration, socket)])
        }
    }

    /// An imported hash needs the password itself, and a client that fails with SCRAM seldom tries PLAIN.
    private func newSession(at listener: ListenerName, for client: IPAddress) -> SessionSettings {
        let usual = session(for: listener)
        guard let hiding = usual.hidingScram, customers.directory.stored.hasImportedPasswords,
            inForce.withLock({ $0.plan.configuration.authentication.hasDefaultMechanisms }),
            !authenticator.expectsScram(from: client)
        else { return usual }
        return hiding
    }
}
