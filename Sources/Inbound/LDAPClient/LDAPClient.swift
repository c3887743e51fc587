package import Services
import Synchronization
import Timers

/// Requests to one directory. It keeps connections, and stays with a server until that one fails.
package final class LDAPClient: Sendable {
    /// For searches, and as many again for binds, at each server.
    static let connectionsMost = 4
    /// Below the default limits of Active Directory (1,000) and equal to that of OpenLDAP.
    static let pageEntries = 500
    private static let groupsMost = 1000
    /// How long the node waits for the answer to its own bind, beyond `timeout`.
    private static let loginPatience = Duration.seconds(30)

    /// A bind changes the rights of its connection, and a listing keeps its own, so each purpose has a pool.
    private enum Purpose: Int, CaseIterable { case search, bind, listing }

    private final class Pool: Sendable {
        let slots = Slots(connectionsMost)
        let idle = KeptConnections<LDAPConnection>()
    }

    package let settings: LDAPSettings
    package let health: SourceHealth
    /// By server and purpose.
    private let pools: [[Pool]]
    private let preferred = Atomic(0)
    /// By server. One bind with the node's password at a time, so that a wrong one is sent once.
    private let logins: [Slots]

    package init(_ settings: LDAPSettings) {
        self.settings = settings
        pools = settings.servers.map { _ in Purpose.allCases.map { _ in Pool() } }
        logins = settings.servers.map { _ in Slots(1) }
        health = SourceHealth(
            "the directory \(settings.name)",
            advice: "check its servers and `directories.\(settings.name)`; see runbooks/directories.md")
    }

    /// At most `limit` entries below the base.
    package func search(
        _ filter: LDAPFilter, attributes: [String], limit: Int
    ) async throws(LDAPFailure) -> [LDAPEntry] {
        try await ask(.search) {
            Array(try $0.search(filter, attributes, limit: limit).entries.prefix(limit))
        }
    }

    /// Binds as the entry with this distinguished name.
    package func accepts(password: String, of name: String) async throws(LDAPFailure) -> Bool {
        // RFC 4513 §5.1.2: a bind without a password succeeds, as an anonymous one. Some servers stop reading at a NUL.
        guard [name, password].allSatisfy({ !$0.isEmpty && !$0.utf8.contains(0) }) else { return false }
        return try await ask(.bind) { try $0.bind(name, password: password) }
    }

    /// The distinguished names of the entry's groups. For `posixGroup`, the entry needs its attribute `uid`.
    package func groups(of entry: LDAPEntry) async throws(LDAPFailure) -> [String] {
        let filter: LDAPFilter =
            switch settings.kind {
            // This matching rule follows nested groups.
            case .activeDirectory:
                .all([.equal("objectClass", "group"), .equal("member:1.2.840.113556.1.4.1941:", entry.name)])
            case .openLDAP:
                .any(
                    [.equal("member", entry.name), .equal("uniqueMember", entry.name)]
                        + entry["uid"].map { .equal("memberUid", $0) })
            }
        return try await search(filter, attributes: [], limit: Self.groupsMost).map(\.name)
    }

    /// Reads the matching entries page by page. Returns false if `limit` or the server's size limit left some out.
    package func list(
        _ filter: LDAPFilter, attributes: [String], limit: Int, receive: ([LDAPEntry]) -> Void
    ) async throws(LDAPFailure) -> Bool {
        let connection = try await ask(.listing) { $0 }
        var cookie: [UInt8] = []
        for _ in stride(from: 0, to: limit, by: Self.pageEntries) {
            let page = try await inTime { [cookie] in
                try await connection.perform {
                    try $0.search(filter, attributes, limit: Self.pageEntries, cookie: cookie)
                }
            }
            receive(page.entries)
            if page.cookie.isEmpty { return !page.isCut }
            cookie = page.cookie
        }
        return false
    }

    /// Reads the base entry, so that `health` is current while no client needs the directory.
    package func probe() async { _ = try? await ask(.search) { try $0.search(nil, [], limit: 1) } }

    private func ask<Value: Sendable>(
        _ purpose: Purpose, _ request: @escaping @Sendable (LDAPConnection) throws -> Value
    ) async throws(LDAPFailure) -> Value {
        guard health.mayAsk() else { throw LDAPFailure(health.failure ?? "no connection") }
        let first = preferred.load(ordering: .relaxed)
        var reasons: [String] = []
        let isSent = Atomic(false)
        for server in pools.indices.map({ ($0 + first) % pools.count }) {
            do {
                let value = try await inTime {
                    try await self.ask(server, purpose) {
                        isSent.store(true, ordering: .relaxed)
                        return try request($0)
                    }
                }
                preferred.store(server, ordering: .relaxed)
                health.succeeded()
                return value
            } catch {
                if Task.isCancelled { throw error }
                // Connections that have logged in earlier go on working.
                if let obstacle = health.login.obstacle() {
                    health.failed(obstacle, isReachable: true)
                    throw LDAPFailure(obstacle)
                }
                for pool in pools[server] { pool.idle.closeAll() }
                reasons.append("\(settings.servers[server]): \(error)")
                // The server may have counted a user's wrong password, so only the next login goes to another one.
                if purpose == .bind, isSent.load(ordering: .relaxed) {
                    preferred.store((server + 1) % pools.count, ordering: .relaxed)
                    break
                }
            }
        }
        let reason = reasons.joined(separator: "; ")
        health.failed(reason)
        throw LDAPFailure(reason)
    }

    private func ask<Value: Sendable>(
        _ server: Int, _ purpose: Purpose, _ request: @escaping @Sendable (LDAPConnection) throws -> Value
    ) async throws -> Value {
        let pool = pools[server][purpose.rawValue]
        @Sendable func use(_ connection: LDAPConnection) async throws -> Value {
            try Task.checkCancellation()
            let value = try await connection.perform(request)
            if purpose != .listing { pool.idle.keep(connection) }
            return value
        }
        return try await pool.slots.with { [self] in
            guard purpose == .bind else {
                return try await pool.idle.ask(timeout: settings.timeout) { [self] kept in
                    if let kept { return try await use(kept) }
                    return try await use(connect(to: server))
                }
            }
            // A user's password is sent only once, because each wrong one counts towards a lockout.
            let living = try await pool.idle.ask(timeout: settings.timeout) { [self] kept in
                guard let kept else { return try await connect(to: server) }
                try await kept.perform { try $0.ping() }
                return kept
            }
            return try await use(living)
        }
    }

    private func connect(to server: Int) async throws -> LDAPConnection {
        if let obstacle = health.login.obstacle() { throw LDAPFailure(obstacle) }
        let connection = LDAPConnection(settings.servers[server], settings)
        try await connection.perform { _ in }
        guard let user = settings.user else { return connection }
        try await logins[server].with { [self] in
            if let obstacle = health.login.obstacle() { throw LDAPFailure(obstacle) }
            // Some servers delay a refusal. It counts there also if the request has timed out, so it is awaited.
            let bind = Task { [limit = settings.timeout + Self.loginPatience] in
                try await inTime(limit) { try await connection.perform { try $0.logIn(as: user) } }
            }
            if try await bind.value { return health.login.accepted() }
            let reason = "\(connection.url): it refuses the password of \(user)"
            health.login.refused(reason)
            // The servers count failures together, so the next one is asked only after the pause.
            preferred.store((server + 1) % pools.count, ordering: .relaxed)
            throw LDAPFailure(reason)
        }
        return connection
    }

    /// Does not wait for `work` after the timeout, because nothing can interrupt the lookup of a host name.
    private func inTime<Value: Sendable>(
        _ limit: Duration? = nil, _ work: @escaping @Sendable () async throws -> Value
    ) async throws(LDAPFailure) -> Value {
        let result = await Timeout.answer(within: limit ?? settings.timeout) {
            () -> Result<Value, LDAPFailure> in
            do {
                let value = try await work()
                return .success(value)
            } catch { return .failure(error as? LDAPFailure ?? Self.timedOut) }
        }
        return try (result ?? .failure(Self.timedOut)).get()
    }

    private static let timedOut = LDAPFailure("no answer in time")
}
