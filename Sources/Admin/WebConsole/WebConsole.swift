package import AdminProtocol
import HTTPMessages
package import Intake
package import MailValues
package import NodeConfiguration
import SMTPProtocol
package import SMTPTransport
import Synchronization
package import Telemetry

/// Serves the web page, and passes its requests to the admin API in the name of the user.
package final class WebConsole: Sendable {
    /// `target` is a path with its query. A body makes the request a POST.
    package typealias API =
        @Sendable (_ target: String, _ body: [UInt8]?, Caller) async -> (status: Int, body: [UInt8])

    static let connectionsMost = 500
    /// A browser opens six. Proxies have no such limit.
    static let connectionsPerClient = 40
    /// For the wait for a request, and for receiving or sending one.
    static let timeout = Duration.seconds(20)

    private static let securityFields = [
        "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
        "X-Content-Type-Options: nosniff", "Referrer-Policy: no-referrer",
        "Cross-Origin-Resource-Policy: same-origin",
        "Cross-Origin-Opener-Policy: same-origin", "Cache-Control: no-store",
    ]

    let api: API
    let files: PageFiles
    let logins: Logins
    let events: any EventSink
    let clock: @Sendable () -> Timestamp
    private let monotonicClock: @Sendable () -> Timestamp
    private let current = Mutex(WebConfiguration())
    private let connections = Mutex<[IPAddress: Int]>([:])

    package init(
        folder: String, authenticator: Authenticator, events: any EventSink,
        clock: @escaping @Sendable () -> Timestamp, monotonicClock: @escaping @Sendable () -> Timestamp,
        api: @escaping API
    ) {
        files = PageFiles(folder: folder)
        logins = Logins(authenticator)
        self.events = events
        self.clock = clock
        self.monotonicClock = monotonicClock
        self.api = api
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
        var reader = HTTPReader(bodyOctetsMost: AdminAPI.requestOctets)
        var isLast = !isAdmitted
        while !isLast {
            var reply: HTTPReply
            var hasBody = true
            do {
                guard var (head, body) = try await request(from: stream, &reader) else { return }
                if head.method == "HEAD" { (head.method, body, hasBody) = ("GET", [], false) }
                reply = await answer(
                    WebRequest(head, body: body, facts: stream.facts, settings), lane: stream.lane)
                isLast = head.isLast || stream.isDraining
            } catch { (reply, isLast) = (Self.problem(error.status, error.description), true) }
            reply.fields += Self.securityFields + [Self.dateField(clock())]
            // RFC 9110 §15.5.2. Browsers do not know this scheme, so they show no dialog of their own.
            if reply.status == 401 { reply.fields.append(#"WWW-Authenticate: Cookie realm="chappe""#) }
            await stream.write(reply.octets(isLast: isLast, withBody: hasBody), timeout: Self.timeout)
        }
    }

    /// RFC 9110 §5.6.7: the date of mail, but with two digits for the day, and GMT.
    private static func dateField(_ now: Timestamp) -> String {
        var date: [UInt8] = []
        now.appendMailDate(to: &date)
        let words = String(decoding: date, as: UTF8.self).split(separator: " ").dropLast()
        return "Date: \(words.map { $0.count == 1 ? "0\($0)" : String($0) }.joined(separator: " ")) GMT"
    }

    private func request(
        from stream: any ClientStream, _ reader: inout HTTPReader
    ) async throws(RequestError) -> (HTTPHead, [UInt8])? {
        let end = monotonicClock() + Self.timeout
        var head: HTTPHead?
        while true {  // ends: with the connection or the timeout
            if head == nil {
                head = try reader.head()
                if head?.expectsContinue == true {
                    await stream.write(HTTPReply.continueOctets, timeout: Self.timeout)
                }
            }
            if let head, let body = try reader.body() { return (head, body) }
            let left = end - monotonicClock()
            guard left > .zero, let octets = await stream.read(timeout: left, isIdle: reader.isIdle) else {
                return nil
            }
            reader.take(octets)
        }
    }
}

/// One request, with what a proxy says about it.
struct WebRequest {
    let head: HTTPHead
    let body: [UInt8]
    private(set) var facts: ConnectionFacts
    let isSecure: Bool

    init(_ head: HTTPHead, body: [UInt8], facts: ConnectionFacts, _ settings: WebConfiguration) {
        (self.head, self.body, self.facts) = (head, body, facts)
        let isProxy = settings.proxies.contains(facts.client)
        isSecure = facts.tls != nil || isProxy && head.fields["x-forwarded-proto"] != "http"
        guard isProxy else { return }
        self.facts.client = head.forwardedFor.flatMap { IPAddress($0) } ?? ConnectionFacts.unknownClient
        // The proxy's certificate is not the user's.
        self.facts.tls?.forgetPeer()
    }

    /// Browsers share cookies between the ports of one host.
    var cookieName: String { "chappe-\(facts.localPort)" }

    var token: String? { head.cookie(cookieName) }
}
