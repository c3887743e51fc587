package import FilterService
import FilterValues
import Intake
package import MailValues
import MessageFormat
import MilterAndSpamdProtocols
import NIOCore
package import NodeConfiguration
import PeerSockets
import SMTPProtocol
import Synchronization

/// Lets other mail servers use the filter as if it were rspamd, spamd or a milter.
package final class FilterServer: Sendable {
    struct Plan {
        var settings = ServeConfiguration()
        var messageOctets = 0
        var headerRules = HeaderRules(authenticationServiceIDs: [])
    }

    /// Postfix opens one for each of its SMTP sessions.
    static let connectionsMost = 1000
    /// For a whole request. A milter connection is idle for as long as its SMTP session.
    static let timeouts = (request: Duration.seconds(300), milter: Duration.seconds(3600))

    let filter: MailFilter
    private let clock: @Sendable () -> Timestamp
    private let ids: QueueIDSource
    private let current = Mutex(Plan())
    private let connectionCount = Atomic(0)

    package init(_ filter: MailFilter, clock: @escaping @Sendable () -> Timestamp) {
        var random = SystemRandomNumberGenerator()
        ids = QueueIDSource(using: &random)
        self.filter = filter
        self.clock = clock
    }

    var plan: Plan { current.withLock { $0 } }

    package func adopt(_ plan: NodePlan) {
        adopt(
            Plan(
                settings: plan.configuration.filter.serve,
                messageOctets: plan.configuration.intake.limits.messageOctets,
                headerRules: plan.intake.headerRules))
    }

    func adopt(_ plan: Plan) { current.withLock { $0 = plan } }

    /// Serves listening sockets, which it then owns, until the task is cancelled.
    package func run(_ sockets: [(dialect: ServeConfiguration.Dialect, descriptor: CInt)]) async throws {
        guard !sockets.isEmpty else { return }
        let (connections, feed) = AsyncStream.makeStream(of: (ServeConfiguration.Dialect, PeerSocket).self)
        var listeners: [any Channel] = []
        defer { for listener in listeners { listener.close(promise: nil) } }
        for (dialect, descriptor) in sockets {
            listeners.append(try await PeerSocket.accept(at: descriptor) { feed.yield((dialect, $0)) })
        }
        await withDiscardingTaskGroup { group in
            for await (dialect, socket) in connections { group.addTask { await self.serve(socket, dialect) } }
        }
    }

    private func serve(_ socket: PeerSocket, _ dialect: ServeConfiguration.Dialect) async {
        let count = connectionCount.add(1, ordering: .relaxed).newValue
        defer {
            connectionCount.subtract(1, ordering: .relaxed)
            socket.close()
        }
        guard count <= Self.connectionsMost, let peer = socket.peerAddress.flatMap({ IPAddress($0) }),
            plan.settings.clients.contains(peer)
        else { return }
        let name = "\(dialect.rawValue) client \(peer)"
        await withTaskCancellationHandler {
            // The client sees the closed connection, and has its own setting for that.
            switch dialect {
            case .rspamd: try? await serveHTTP(socket, name: name)
            case .spamd: try? await serveSpamd(socket, name: name)
            case .milter: try? await serveMilter(socket, name: name)
            }
        } onCancel: {
            socket.close()
        }
    }

    func context(client: IPAddress?, account: String?, sender: String?, recipients: [String]) -> MailContext {
        var context = MailContext(receivedAt: clock())
        (context.id, context.client, context.account) = (ids.next(at: context.receivedAt), client, account)
        context.direction =
            account != nil
            ? .submission : client.map(filter.isInRelayNetworks) == true ? .outgoing : .incoming
        context.reversePath =
            sender == "" || sender == "<>"
            ? .null : sender.flatMap(Mailbox.init(written:)).map { .mailbox($0) }
        // RFC 5321 §4.5.1: the postmaster needs no domain.
        context.recipients = recipients.compactMap {
            ["postmaster", "<postmaster>"].contains($0.lowercased())
                ? Mailbox(localPart: "postmaster", domain: Domain("")) : Mailbox(written: $0)
        }
        return context
    }

    /// Splits at commas and blanks that are not in a quoted local part.
    static func addresses(in list: String) -> [String] {
        var (isQuoted, isEscaped) = (false, false)
        return list.utf8.split { octet in
            defer { isEscaped = !isEscaped && octet == 0x5C }
            if octet == 0x22, !isEscaped { isQuoted.toggle() }
            return !isQuoted && (octet == 0x2C || octet <= 0x20)
        }.map { String(decoding: $0, as: UTF8.self) }
    }
}
