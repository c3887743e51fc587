import AdminProtocol
import Foundation
import HTTPMessages
import MailValues
import NodeConfiguration
import SMTPProtocol
import Telemetry

extension WebConsole {
    private typealias User = (name: String, role: WebConfiguration.Role)

    private struct Credentials: Decodable {
        var name: String
        var password: String
    }

    func answer(_ request: WebRequest, lane: any Lane) async -> HTTPReply {
        let (head, user) = (request.head, user(of: request))
        guard head.method == "GET" || head.method == "POST" else {
            var reply = Self.problem(405, "the method must be GET or POST")
            reply.fields.append("Allow: GET, HEAD, POST")
            return reply
        }
        // Another site cannot set this field without the node's consent, so it cannot act with the user's login.
        guard head.method == "GET" || head.fields["x-requested-with"] == "chappe" else {
            return Self.problem(403, "the field `X-Requested-With: chappe` is missing")
        }
        switch (head.method, head.path) {
        case ("POST", "/login"): return await logIn(request, lane: lane)
        case ("POST", "/logout"):
            if let token = request.token { logins.logOut(token) }
            return Self.withCookie("", seconds: 0, request)
        case ("POST", "/digest"): return await pass(AdminAPI.root + "/digest", request.body, as: "recipient")
        case ("GET", let path):
            if let file = files.file(at: path, isLoggedIn: user != nil) { return file }
        default: break
        }
        guard let user else { return Self.problem(401, "log in first") }
        if head.path == "/session" { return Self.json(["name": user.name, "role": user.role.rawValue]) }
        guard head.target.hasPrefix(AdminAPI.root + "/") else {
            return Self.problem(404, "there is no such page")
        }
        return await use(request, user)
    }

    /// The role is looked up for each request, so a reload applies at once.
    private func user(of request: WebRequest) -> User? {
        let settings = settings
        let name =
            request.token.flatMap { logins.name(for: $0, facts: request.facts, now: clock()) }
            ?? request.facts.tls?.peerFingerprint.flatMap { settings.certificates[$0] }
        return name.flatMap { name in settings.roles[name].map { (name, $0) } }
    }

    private func logIn(_ request: WebRequest, lane: any Lane) async -> HTTPReply {
        guard let given = try? JSONDecoder().decode(Credentials.self, from: Data(request.body)) else {
            return Self.problem(400, "send a name and a password")
        }
        let (settings, now) = (settings, clock())
        let outcome = await logins.logIn(
            given.name, password: given.password, from: request.facts, lane: lane,
            until: now + settings.sessionTime, now: now
        ) {
            settings.roles[$0] != nil
        }
        var event = Event(.admin, at: now)
        event.add("action", "web-login")
        event.add("client", request.facts.client.description)
        event.add("account", given.name.printable(limit: 64))
        event.add("result", outcome == .wrong ? "wrong" : outcome == .later ? "limited" : "ok")
        events.write(event.encoded())
        switch outcome {
        case .session(let token, _):
            return Self.withCookie(token, seconds: settings.sessionTime.components.seconds, request)
        case .wrong:
            return Self.problem(401, "The name or the password is wrong, or the account has no role.")
        case .later: return Self.problem(429, "Too many logins have failed. Try again in some minutes.")
        }
    }

    private func use(_ request: WebRequest, _ user: User) async -> HTTPReply {
        let (head, path) = (request.head, request.head.path.dropFirst(AdminAPI.root.count + 1))
        let change =
            head.method == "GET"
            ? nil : try? JSONDecoder().decode(Permissions.Change.self, from: Data(request.body))
        guard head.method == "GET" || change != nil else {
            return Self.problem(400, "the body must be a JSON object")
        }
        guard let needed = Permissions.role(for: path, change: change),
            head.target.utf8.allSatisfy({ $0 < 0x7F && $0 != 0x23 })
        else {
            return Self.problem(404, "the page has no such request")
        }
        let refusal = user.role < needed ? Self.problem(403, "this needs the role \(needed.rawValue)") : nil
        guard let change else {
            if let refusal { return refusal }
            return await pass(head.target, nil, as: user.name)
        }
        guard let reason = change.reason, reason.contains(where: { !$0.isWhitespace }) else {
            return refusal ?? Self.problem(400, "a reason is missing")
        }
        let reply =
            if let refusal { refusal } else {
                await pass(head.target, Self.signed(request.body, path, by: user.name), as: user.name)
            }
        var event = Event(.admin, at: clock())
        event.add("action", "web")
        event.add("by", Caller(login: user.name).recordName)
        event.add("client", request.facts.client.description)
        event.add("request", path.printable(limit: 200))
        event.add("reason", String(reason.unicodeScalars.prefix(AdminAPI.reasonOctets)))
        event.add("status", .number(Int64(reply.status)))
        events.write(event.encoded())
        return reply
    }

    /// An order to a single node names its author itself.
    private static func signed(_ body: [UInt8], _ path: Substring, by name: String) -> [UInt8] {
        guard path == "orders",
            var order = try? JSONDecoder().decode(LocalOrderRequest.self, from: Data(body))
        else { return body }
        order.by = Caller(login: name).recordName
        return json(order).body
    }

    private func pass(_ target: String, _ body: [UInt8]?, as name: String) async -> HTTPReply {
        // A change must not stop halfway because the browser has gone.
        let (status, body) = await Task { [api] in await api(target, body, Caller(login: name)) }.value
        return HTTPReply(status, body: body)
    }

    private static func withCookie(_ token: String, seconds: Int64, _ request: WebRequest) -> HTTPReply {
        var reply = json([String: String]())
        reply.fields.append(
            "Set-Cookie: \(request.cookieName)=\(token); Max-Age=\(seconds); HttpOnly; SameSite=Strict"
                + (request.isSecure ? "; Secure" : ""))
        return reply
    }

    static func problem(_ status: Int, _ message: String) -> HTTPReply {
        json(["message": message], status: status)
    }

    private static func json(_ value: some Encodable, status: Int = 200) -> HTTPReply {
        HTTPReply(status, body: Array((try? JSONEncoder().encode(value)) ?? Data()))
    }
}
