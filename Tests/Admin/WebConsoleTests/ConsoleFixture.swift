import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import Intake
import MailValues
import NodeConfiguration
import OAuth
import SMTPProtocol
import SMTPTransport
import Synchronization
import TestSupport

@testable import WebConsole

/// A console with the shipped files. Its API answers with the request and the name of the caller.
struct ConsoleFixture {
    private final class InlineWorkers: PasswordWorkers {
        func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
            job()
            return true
        }
    }

    static let accounts = ["anna", "ben", "vera", "mailer"].map { account($0, password: "right") }

    /// `PageRightsTests` checks the roles of a real node's routes.
    private static let operations: [AdminOperation] = {
        let routes: [(RouteOutline.Method, String, PageRole?)] = [
            (.get, "status", .view), (.get, "overview/queue", .view), (.get, "quarantine/:id", .view),
            (.get, "quarantine/:id/preview", .helpDesk), (.get, "quarantine/:id/raw", nil),
            (.get, "queue", nil),
            (.post, "quarantine/release", .helpDesk), (.post, "quarantine/delete", .administrator),
            (.post, "learning", .helpDesk), (.post, "messages/:id/retry", .helpDesk),
            (.post, "messages/:id/delete", .administrator), (.post, "hosts/isolate", .administrator),
            (.post, "hosts/lift", .administrator), (.post, "cluster/orders", .administrator),
            (.post, "cluster/leave", nil), (.post, "digest", nil),
        ]
        return routes.map { method, path, role in
            var operation = AdminRoute<NoBody, [String]>(
                method: method, path, role: role, isForTenants: path.hasPrefix("quarantine"), "A test."
            ).answer {
                ["\($0.caller.recordName) /v1/\(path)"]
            }
            if path == "digest" { operation.guest = Caller(login: "recipient") }
            return operation
        }
    }()

    let clock = ManualClock()
    let events = EventCollector()
    let customers = CustomerFixture()
    let authenticator: Authenticator
    let console: WebConsole

    init(isInDoubt: Bool = false) {
        authenticator = Authenticator(
            accounts: AccountTable(),
            serverSecret: Array(repeating: 3, count: 32), workers: InlineWorkers())
        let root = #filePath.split(separator: "/", omittingEmptySubsequences: false).dropLast(4)
        console = WebConsole(
            folder: (root + ["ops/config/web"]).joined(separator: "/"), authenticator: authenticator,
            openID: OpenIDService(
                send: { _ in throw CancellationError() }, clock: { [clock] in clock.wallTime }),
            events: events, clock: { [clock] in clock.wallTime }, monotonicClock: { [clock] in clock.now },
            operations: Self.operations, customers: customers.directory, isInDoubt: { isInDoubt },
            changeAccount: { _, _ in AdminProblem(.unavailable, "there is no writer") })
        change { $0.roles = ["anna": .administrator, "ben": .helpDesk, "vera": .view] }
    }

    static func account(_ name: String, password: String) -> Account {
        let verifier = ScramVerifier(
            password: Array(password.utf8), salt: [1], iterations: ScramVerifier.iterationsLeast)
        return Account(name: PreparedName(name)!, verifier: verifier, senders: [])
    }

    func change(_ edit: (inout WebConfiguration) -> Void) {
        var settings = console.settings
        edit(&settings)
        console.adopt(settings)
        adopt(Self.accounts)
    }

    /// As a reload with this account file.
    func adopt(_ accounts: [Account]) {
        var objects = FileObjects()
        for account in accounts {
            objects.add(
                account, role: console.settings.roles[account.name.text],
                origin: ObjectOrigin(file: "accounts"))
        }
        let directory = CustomerDirectory(objects, above: customers.directory)
        directory.putInForce()
        authenticator.adopt(AccountTable(directory: directory, iterations: [1]))
    }

    /// The whole answer. A body makes the request a POST.
    func send(
        _ target: String, _ body: String? = nil, fields: [String] = [], from client: String = "192.0.2.1",
        certificate: String? = nil
    ) async -> String {
        let head =
            ["\(body == nil ? "GET" : "POST") \(target) HTTP/1.1", "Host: node", "X-Requested-With: chappe"]
            + ["Content-Length: \(body?.utf8.count ?? 0)"] + fields
        return await send(
            raw: head.joined(separator: "\r\n") + "\r\n\r\n" + (body ?? ""), from: client,
            certificate: certificate)
    }

    func send(raw text: String, from client: String = "192.0.2.1", certificate: String? = nil) async -> String
    {
        let stream = ScriptedStream(text, from: client, certificate: certificate)
        await console.serve(stream)
        return stream.state.withLock { $0.output }
    }

    func logIn(
        _ name: String, password: String = "right", fields: [String] = [], from client: String = "192.0.2.1"
    ) async -> String {
        await send("/login", #"{"name":"\#(name)","password":"\#(password)"}"#, fields: fields, from: client)
    }

    /// The header field of a new session.
    func session(_ name: String) async -> [String] {
        await logIn(name).split(separator: "\r\n").filter { $0.hasPrefix("Set-") }.map {
            String($0.dropFirst(4).prefix { $0 != ";" })
        }
    }
}

/// A client that sends its text and then closes. Its lane runs each job at once.
final class ScriptedStream: ClientStream, Lane {
    let facts: ConnectionFacts
    let isDraining = false
    let state: Mutex<(input: String?, output: String)>
    private let beforeRead: @Sendable () async -> Void

    init(
        _ input: String?, from client: String, certificate: String? = nil,
        beforeRead: @escaping @Sendable () async -> Void = {}
    ) {
        facts = ConnectionFacts(
            session: 1, client: IPAddress(client)!, clientPort: 1, local: .v4(2), localPort: 8025,
            tls: certificate.map { TLSFacts(version: "TLSv1.3", cipher: "any", peerFingerprint: $0) })
        state = Mutex((input, ""))
        self.beforeRead = beforeRead
    }

    var lane: any Lane { self }
    func run(_ job: @escaping @Sendable () -> Void) { job() }

    func read(timeout: Duration, isIdle: Bool) async -> [UInt8]? {
        await beforeRead()
        return state.withLock { $0.input.take().map { Array($0.utf8) } }
    }

    func write(_ octets: [UInt8], timeout: Duration) async {
        state.withLock { $0.output += String(decoding: octets, as: UTF8.self) }
    }
}

extension String {
    var status: Int? { Int(dropFirst("HTTP/1.1 ".count).prefix(3)) }
}
