import HTTPServing
import HTTPTypes
import Hummingbird
import Intake
import MailValues
import NodeConfiguration
import OAuth
import SMTPProtocol
import Telemetry

extension WebConsole {
    /// What the provider adds to the page's address.
    private struct Callback: Decodable {
        var code: String
        var state: String
    }

    /// All are at the top level, because a cookie applies only below the folder of the path that set it.
    static func addLoginRoutes(to router: Router<Context>) {
        router.post("login") { await $1.client.console.logIn($0, $1.client) }
        router.get("login-methods") { Response.json(["oidc": $1.client.console.openID.login != nil]) }
        router.post("login-begin") { await $1.client.console.beginAtProvider($1.client) }
        router.post("login-finish") { await $1.client.console.finishAtProvider($0, $1.client) }
        router.post("login-change") { await $1.client.console.changeOwnLogin($0, $1.client) }
        router.post("logout") { _, context in
            let visitor = context.client
            if let token = visitor.token { visitor.console.logins.logOut(token) }
            return visitor.response(setting: visitor.cookieName, to: "", for: .zero)
        }
    }

    private func logIn(_ request: Request, _ visitor: Visitor) async -> Response {
        guard let given: Logins.Credentials = await request.json() else {
            return .problem(400, "send a name and a password")
        }
        let outcome = await logins.logIn(
            given, from: visitor.facts, lane: visitor.lane, settings, now: clock())
        let account = given.name.printable(limit: 64)
        if case .failure(.wrong) = outcome, isInDoubt() {
            return conclude(.failure(.inDoubt), visitor, ["account": account])
        }
        return conclude(outcome, visitor, ["account": account])
    }

    private func beginAtProvider(_ visitor: Visitor) async -> Response {
        guard let provider = openID.login else { return Self.missing(for: visitor) }
        do {
            let start = try await provider.begin(now: clock())
            return visitor.response(
                ["url": start.url], setting: visitor.ticketName, to: start.ticket,
                for: OpenIDLogin.ticketLifetime)
        } catch {
            return conclude(.failure(.unavailable), visitor, ["reason": error.description])
        }
    }

    /// The login page's script sends the code. On the redirect from the provider, the browser would withhold the cookie.
    private func finishAtProvider(_ request: Request, _ visitor: Visitor) async -> Response {
        guard let provider = openID.login else { return Self.missing(for: visitor) }
        guard let given: Callback = await request.json() else {
            return .problem(400, "send a code and a state")
        }
        let (client, now) = (visitor.facts.client, clock())
        guard logins.authenticator.chargeFailure(to: client, now: now) else {
            return conclude(.failure(.limited), visitor)
        }
        do {
            let user = try await provider.finish(
                code: given.code, state: given.state, ticket: visitor.ticket ?? "", now: now)
            guard let user else { return conclude(.failure(.expired), visitor) }
            logins.authenticator.refundFailure(to: client)
            let outcome = logins.logIn(user, settings, now: now)
            let cause = outcome == .failure(.noRole) ? provider.settings.causeOfNoRole(for: user) : nil
            return conclude(
                outcome, visitor,
                ["account": user.accountName, "user-id": user.subject.printable(limit: 255)], cause: cause)
        } catch {
            return conclude(.failure(.unavailable), visitor, ["reason": error.description])
        }
    }

    /// Records the attempt, and answers it.
    func conclude(
        _ outcome: Result<String, LoginRefusal>, _ visitor: Visitor,
        _ fields: KeyValuePairs<StaticString, String> = [:], cause: String? = nil
    ) -> Response {
        var event = Event(.admin, at: clock())
        event.add("action", "web-login")
        event.add("client", visitor.facts.client.description)
        for (name, value) in fields { event.add(name, value) }
        defer { events.write(event.encoded()) }
        switch outcome {
        case .success(let token):
            event.add("result", "ok")
            return visitor.response(setting: visitor.cookieName, to: token, for: settings.sessionTime)
        case .failure(let refusal):
            event.add("result", refusal.rawValue)
            event.add("reason", cause)
            let message = refusal.description + (cause.map { " " + $0 } ?? "")
            return .json(
                ["message": message, "result": refusal.rawValue],
                status: .init(code: refusal.status))
        }
    }
}

extension Visitor {
    fileprivate func response(
        _ body: [String: String] = [:], setting cookie: String, to value: String, for time: Duration
    ) -> Response {
        var response = Response.json(body)
        response.headers[.setCookie] =
            "\(cookie)=\(value); Max-Age=\(time.components.seconds); HttpOnly; SameSite=Strict"
            + (isSecure ? "; Secure" : "")
        return response
    }
}
