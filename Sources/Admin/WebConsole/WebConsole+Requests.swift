import AdminProtocol
import AdminServer
import CustomerObjects
import Foundation
import HTTPServing
import HTTPTypes
import HostSystem
import Hummingbird
import MailValues
import NIOCore
import NodeConfiguration
import SMTPProtocol
import SMTPTransport
import Telemetry

extension WebConsole {
    typealias Context = SessionContext<Visitor>

    /// The fields of a change that decide who may make it.
    private struct Change: Decodable {
        var reason: String?
        var allowDangerous: Bool?
        var by: String?
    }

    static func router(_ operations: [AdminOperation]) -> Router<Context> {
        let router = Router(context: Context.self, options: .autoGenerateHeadEndpoints)
        router.middlewares.add(NoRoute { missing(for: $1.client) })
        addLoginRoutes(to: router)
        router.get("session") { _, context -> Response in
            guard let user = context.client.user else { return missing(for: context.client) }
            var fields = ["name": user.login, "role": user.role.rawValue, "tenant": user.tenant?.name]
            if let account = context.client.console.storedAccount(of: user) {
                fields["secondFactor"] = account.fields.text("totp") ?? "none" == "none" ? "none" : "totp"
            }
            return .json(fields.compactMapValues { $0 })
        }
        router.get("brand") { Response.json(["name": $1.client.console.settings.name]) }
        router.get("logo") { _, context -> Response in
            let console = context.client.console
            if let logo = console.settings.logo { return .octets(logo.octets, type: logo.type) }
            return console.files.file(at: "/icon.svg", isLoggedIn: false) ?? missing(for: context.client)
        }
        for operation in operations + [document(of: operations)] {
            if let guest = operation.guest {
                operation.add(to: router, below: "") {
                    await operation.response(to: $0, $1, by: guest, mayReadMail: false)
                }
            } else if let role = operation.route.role {
                operation.add(to: router) { await $1.client.console.use(operation, needing: role, $0, $1) }
            }
        }
        return router
    }

    /// Unlike that of the admin socket, it lists only the routes that the page serves.
    private static func document(of operations: [AdminOperation]) -> AdminOperation {
        let route = Get<[String: String]>(
            Routes.openAPI.outline.path, role: .view, isForTenants: true, "Describe the HTTPS API.")
        let routes = operations.map(\.route).filter { $0.role != nil }
        return route.answerRaw { _ in
            .text(
                try OpenAPI.document(routes, version: NodeVersion.text, needsToken: true),
                type: "application/json")
        }
    }

    func answer(_ request: Request, on stream: any ClientStream) async throws -> Response {
        let visitor = await Visitor(request.headers, on: stream, of: self)
        switch request.method {
        case .get, .head:
            if let file = files.file(at: request.uri.path, isLoggedIn: visitor.user != nil) { return file }
        case .post, .put, .patch, .delete:
            // Another site cannot set this field without the node's consent, so it cannot act with the user's login.
            // Nor can it make a browser send a token.
            guard request.headers["x-requested-with"] == "chappe" || visitor.user?.token != nil else {
                if visitor.user == nil, request.uri.path.hasPrefix(AdminAPI.root + "/") {
                    return Self.missing(for: visitor)
                }
                return .problem(403, "the field `X-Requested-With: chappe` is missing")
            }
        default:
            var response = Response.problem(405, "the method must be GET, POST, PUT, PATCH or DELETE")
            response.headers[.allow] = "GET, HEAD, POST, PUT, PATCH, DELETE"
            return response
        }
        guard request.uri.string.utf8.allSatisfy({ $0 < 0x7F && $0 != 0x23 }) else {
            return Self.missing(for: visitor)
        }
        return try await routes.respond(to: request, context: Context(visitor))
    }

    /// Without a login, a visitor does not learn which paths exist.
    static func missing(for visitor: Visitor) -> Response {
        guard visitor.user == nil else { return .problem(404, "there is no such page") }
        guard !visitor.hasSuspendedToken else { return .problem(401, LoginRefusal.suspended.description) }
        guard visitor.hasUnknownToken, visitor.console.isInDoubt() else {
            return .problem(401, "log in first")
        }
        let problem = AdminProblem(
            .unavailable, "this node cannot check the token now",
            advice: "try again later, or use another node")
        return .json(problem, status: .serviceUnavailable)
    }

    private func use(
        _ operation: AdminOperation, needing role: PageRole, _ request: Request, _ context: Context
    ) async -> Response {
        guard let user = context.client.user else { return Self.missing(for: context.client) }
        guard user.tenant == nil || operation.route.isForTenants else {
            return .problem(403, "only the provider can do this")
        }
        func respond(needing role: PageRole) async -> Response {
            guard user.role >= role else { return .problem(403, "this needs the role \(role.rawValue)") }
            return await operation.response(to: request, context, by: user, mayReadMail: true)
        }
        // The log of the customers records these changes, with their reasons.
        guard operation.route.needsReasonInBody else {
            return await respond(needing: role)
        }
        guard let change: Change = await request.json() else {
            return .problem(400, "the body must be a JSON object")
        }
        // Releasing a virus, and undoing all lessons of one teacher.
        let needed = change.allowDangerous == true || change.by != nil ? .administrator : role
        guard let reason = change.reason, reason.contains(where: { !$0.isWhitespace }) else {
            return user.role < needed ? await respond(needing: needed) : .problem(400, "a reason is missing")
        }
        let response = await respond(needing: needed)
        var event = Event(.admin, at: clock())
        event.add("action", "web")
        event.add("by", user.recordName)
        event.add("tenant", user.tenant?.name)
        event.add("client", context.client.facts.client.description)
        event.add("request", operation.route.path { context.parameters.get($0) ?? "" }.printable(limit: 200))
        event.add("reason", String(reason.unicodeScalars.prefix(AdminAPI.reasonOctets)))
        event.add("status", .number(Int64(response.status.code)))
        events.write(event.encoded())
        return response
    }
}

extension Request {
    /// The session has received the whole body, so a handler can read it again.
    func json<Value: Decodable>() async -> Value? {
        try? JSONDecoder().decode(Value.self, from: Data(await body.collect(upTo: .max).readableBytesView))
    }
}

extension Response {
    static func problem(_ status: Int, _ message: String) -> Response {
        let code: AdminProblem.Code =
            status == 404 ? .notFound : status == 401 || status == 403 ? .forbidden : .badRequest
        return json(AdminProblem(code, message), status: .init(code: status))
    }
}
