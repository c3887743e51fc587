import MailValues
package import RoutingPolicy
package import SMTPProtocol
import Timers

/// The login at one host of a route, as `chappe setup` and `chappe doctor` try it.
package struct SmarthostLogin: Sendable, Hashable {
    package struct Failure: Sendable {
        package let what: String
        package let advice: String
        package let isRefusal: Bool
    }

    /// A file can have a route for each of thousands of senders.
    static let triedMost = 20
    /// `chappe doctor` waits a minute for the whole answer.
    package static let timeout = Duration.seconds(20)

    /// It has only this host.
    package let route: SmarthostRoute
    /// The name of the entry in `credentials`.
    package let credentials: String

    package var host: HostPort { route.hosts[0] }
    package var success: String { "\(host) accepts the login with `credentials.\(credentials)`" }

    /// Those of the default route come first.
    package static func tried(in routes: RouteTable) -> [Self] {
        var logins: [Self] = []
        for case .smarthost(var route) in routes.allRoutes {
            guard let name = route.credentials else { continue }
            for host in route.hosts where logins.count < triedMost {
                route.hosts = [host]
                let login = Self(route: route, credentials: name)
                if !logins.contains(login) { logins.append(login) }
            }
        }
        return logins
    }

    /// Logs in and quits. Nil if that worked.
    package func attempt(
        with dialer: any Dialer, at targets: @escaping @Sendable () async -> [DialTarget]
    ) async -> Failure? {
        let answer = await Timeout.answer(within: Self.timeout) { await logIn(with: dialer, at: targets()) }
        guard let answer else { return failure(.timedOut(detail: "no answer in time")) }
        return answer
    }

    /// Only a failed connection leads to the next address, so a wrong password is sent once.
    private func logIn(with dialer: any Dialer, at targets: [DialTarget]) async -> Failure? {
        var last = DialError.notConnected(detail: "DNS gave no address")
        for target in targets {
            do {
                try await dialer.dial(target).quit()
                return nil
            } catch { last = error }
            guard case .notConnected = last else { break }
        }
        return failure(last)
    }

    private func failure(_ error: DialError) -> Failure {
        var (cause, isRefusal) = (error.description, false)
        if case .refused(let reply, "AUTH") = error {
            // The host's text may repeat the password.
            cause = "it replied \(reply.code)" + (reply.enhanced.map { " \($0)" } ?? "")
            isRefusal = reply.isPermanent
        }
        return Failure(
            what:
                "the login at \(host) with `credentials.\(credentials)` failed (\(cause.printable(limit: 300)))",
            advice: isRefusal
                ? "correct its `user` or its password file"
                : "check the route's host, port and `tls`, and the firewall",
            isRefusal: isRefusal)
    }
}
