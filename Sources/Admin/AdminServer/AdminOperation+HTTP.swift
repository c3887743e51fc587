package import AdminProtocol
import Foundation
import HTTPServing
import HTTPTypes
package import Hummingbird
import NIOCore

extension AdminOperation {
    /// Adds the route to a router. `handler` identifies the caller, and then asks for the `response`.
    package func add<Context>(
        to router: Router<Context>, below root: String = AdminAPI.root,
        _ handler: @escaping @Sendable (Request, Context) async throws -> Response
    ) {
        router.on(
            RouterPath("\(root)/\(route.path)"), method: .init(route.method.rawValue) ?? .get, use: handler)
    }

    /// Runs the handler. Every error becomes an `AdminProblem` response.
    package func response(
        to request: Request, _ context: some RequestContext, by caller: Caller, mayReadMail: Bool
    ) async -> Response {
        let asked = Asked(
            caller: caller, route: route, request: request, path: context.parameters, mayReadMail: mayReadMail
        )
        do {
            // A change must never go ahead with its condition ignored.
            guard
                route.method == .get
                    || !request.headers.contains(.ifMatch) && !request.headers.contains(.ifNoneMatch)
            else {
                throw AdminProblem(
                    .badRequest, "If-Match and If-None-Match are not supported", advice: "use `version`")
            }
            switch try await answer(asked) {
            case .json(let value): return .json(value)
            case .text(let text, let type): return .text(text, type: type)
            case .message(let message):
                return Response(
                    status: .ok, headers: [.contentType: "message/rfc822"], body: Self.body(message))
            }
        } catch { return (error as? AdminProblem ?? AdminProblem(.internalError, "\(error)")).response }
    }

    private static func body(_ message: RawMessage) -> ResponseBody {
        ResponseBody(contentLength: message.sizeOctets) { writer in
            var number = 0
            while let piece = try await message.piece(number) {
                try await writer.write(ByteBuffer(bytes: piece))
                number += 1
            }
            try await writer.finish(nil)
        }
    }
}

private struct Asked: AdminRequest {
    let caller: Caller
    let route: RouteOutline
    let request: Request
    let path: Parameters
    let mayReadMail: Bool

    var query: [(name: String, value: String)] {
        (request.uri.query ?? "").split(separator: "&").map { pair in
            let (name, value) = (pair.prefix { $0 != "=" }, String(pair.drop { $0 != "=" }.dropFirst()))
            // Libraries write a space as `+`. They escape `@`, so a plain one shows an address that a person has typed.
            let text = value.contains("@") ? value : value.replacing("+", with: " ")
            return (String(name), text.removingPercentEncoding ?? text)
        }
    }

    func parameter(_ name: String) -> String? {
        if let text = path.get(name) { return text.removingPercentEncoding ?? text }
        assert(route.query.contains(name), "\(route.path) does not declare \(name)")
        return query.first { $0.name == name }?.value
    }

    func requireRightToRead() throws(AdminProblem) {
        guard !mayReadMail else { return }
        throw AdminProblem(
            .forbidden, "user \(caller.uid) may not read messages", advice: "run the command as root")
    }

    func body<Value: Decodable>(_ type: Value.Type, octetsMost: Int) async throws -> Value {
        do {
            let octets = try await request.body.collect(upTo: octetsMost)
            return try JSONDecoder().decode(type, from: Data(octets.readableBytesView))
        } catch is NIOTooManyBytesError {
            throw AdminProblem(.badRequest, "the request is longer than \(octetsMost) bytes")
        } catch {
            throw error as? AdminProblem
                ?? AdminProblem(.badRequest, "the request's body cannot be read", advice: Self.words(error))
        }
    }

    /// What is wrong with a body, by the names of its fields.
    private static func words(_ error: any Error) -> String {
        func place(_ context: DecodingError.Context, _ last: (any CodingKey)? = nil) -> String {
            let path = (context.codingPath + (last.map { [$0] } ?? [])).map(\.stringValue)
            return path.isEmpty ? "the body" : "the field \"\(path.joined(separator: "."))\""
        }
        return switch error as? DecodingError {
        case .keyNotFound(let key, let context): "\(place(context, key)) is missing"
        case .typeMismatch(_, let context), .valueNotFound(_, let context):
            "\(place(context)) has the wrong type"
        case .dataCorrupted(let context) where !context.codingPath.isEmpty:
            "\(place(context)) has an invalid value"
        case .dataCorrupted, nil: "it is not JSON"
        @unknown default: "it is not JSON"
        }
    }
}

extension AdminProblem {
    var response: Response { .json(self, status: status) }

    private var status: HTTPResponse.Status {
        switch code {
        case .badRequest: .badRequest
        case .forbidden: .forbidden
        case .notFound: .notFound
        case .refused: .conflict
        case .unavailable: .serviceUnavailable
        case .unconfirmed: .gatewayTimeout
        case .internalError: .internalServerError
        }
    }
}
