import FoundationEssentials
package import HTTPTypes
package import Hummingbird
package import Logging
import NIOCore

extension Response {
    package static func json(_ value: some Encodable, status: HTTPResponse.Status = .ok) -> Response {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let json = try? encoder.encode(value) else { return Response(status: .internalServerError) }
        return octets(json, type: "application/json", status: status)
    }

    package static func text(
        _ text: String, type: String = "text/plain; charset=utf-8", status: HTTPResponse.Status = .ok
    ) -> Response {
        octets(text.utf8, type: type, status: status)
    }

    package static func octets(
        _ body: some Sequence<UInt8>, type: String, status: HTTPResponse.Status = .ok
    ) -> Response {
        Response(status: status, headers: [.contentType: type], body: .init(byteBuffer: .init(bytes: body)))
    }
}

extension HTTPFields {
    /// For names that the library has no constant for. The values of a repeated field are joined with commas.
    package subscript(name: String) -> String? {
        get { HTTPField.Name(name).flatMap { self[$0] } }
        set { if let name = HTTPField.Name(name) { self[name] = newValue } }
    }
}

/// Answers the requests for which a router has no route.
package struct NoRoute<Context>: RouterMiddleware {
    private let answer: @Sendable (Request, Context) -> Response

    package init(_ answer: @escaping @Sendable (Request, Context) -> Response) { self.answer = answer }

    package func handle(
        _ request: Request, context: Context, next: (Request, Context) async throws -> Response
    ) async throws -> Response {
        do { return try await next(request, context) } catch let error as HTTPError
            where error.status == .notFound
        {
            let response = answer(request, context)
            return request.method == .head ? response.createHeadResponse() : response
        }
    }
}

extension Logger {
    /// The library would log each invalid request.
    package static let silent = Logger(label: "chappe.http", factory: { _ in SwiftLogNoOpLogHandler() })
}
