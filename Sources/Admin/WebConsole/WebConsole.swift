package import AdminProtocol
package import CustomerObjects
import HTTPServing
import Hummingbird
package import Intake
package import MailValues
package import NodeConfiguration
package import OAuth
import SMTPProtocol
package import SMTPTransport
import Synchronization
package import Telemetry

/// Serves the web page, and those routes of the admin API that have a role.
package final class WebConsole: Sendable {
    static let connectionsMost = 500
    /// A browser opens six. Proxies have no such limit.
    static let connectionsPerClient = 40
    /// For the wait for a request, and for receiving or sending one.
    static let timeout = Duration.seconds(20)

    let routes: RouterResponder<SessionContext<Visitor>>
    let files: PageFiles
    let logins: Logins
    let openID: OpenIDService
    let events: any EventSink
    let clock: @Sendable () -> Timestamp
    let monotonicClock: @Sendable () -> Timestamp
    /// Whether the node may lack tokens and accounts that its cluster has.
    let isInDoubt: @Sendable () -> Bool
    let changeAccount: @Sendable (ObjectChange, ChangeAuthor) async -> AdminProblem?
    private let current = Mutex(WebConfiguration())
    private let connections = Mutex<[IPAddress: Int]>([:])

    package init(
        folder: String, authenticator: Authenticator, openID: OpenIDService, events: any EventSink,
        clock: @escaping @Sendable () -> Timestamp, monotonicClock: @escaping @Sendable () -> Timestamp,
        operations: [AdminOperation], customers: CustomerDirectory, isInDoubt: @escaping @Sendable () -> Bool,
        changeAccount: @escaping @Sendable (ObjectChange, ChangeAuthor) async -> AdminProblem?
    ) {
        files = PageFiles(folder: folder)
        logins = Logins(authenticator, customers)
        self.openID = openID
        self.events = events
        self.clock = clock
        self.monotonicClock = monotonicClock
        self.isInDoubt = isInDoubt
        self.changeAccount = changeAccount
        routes = Self.router(operations).buildResponder()
    }

    var settings: WebConfiguration { current.withLock { $0 } }

    package func adopt(_ settings: WebConfiguration) { current.withLock { $0 = settings } }

    /// Answers the requests of one connection.
    package func serve(_ stream: any ClientStream) async {
        let peer = stream.facts.client
        let (client, isProxy) = (peer.masked(to: peer.isV4 ? 32 : 64), settings.proxies.contains(peer))
        let isAdmitted = connections.withLock { counts in
            counts[client, default: 0] += 1
            return counts.values.reduce(0, +) <= Self.connectionsMost
                && (isProxy || counts[client, default: 0] <= Self.connectionsPerClient)
        }
        defer { connections.withLock { $0[client] = $0[client].flatMap { $0 > 1 ? $0 - 1 : nil } } }
        if isAdmitted { await PageSession(console: self, stream: stream).serve() }
    }
}
