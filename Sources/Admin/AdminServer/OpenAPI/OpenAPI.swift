package import AdminProtocol
import Foundation

/// Describes routes as an OpenAPI 3.1 document. `x-role` is the lowest role that may use a route on the page, and
/// `x-tenants` marks the routes that the users of a tenant may use.
package struct OpenAPI {
    private let schemas = Schemas()

    /// - Parameter needsToken: The document is for the page's address, not for the admin socket.
    package static func document(
        _ routes: [RouteOutline], version: String, needsToken: Bool = false
    ) throws -> String {
        let writer = OpenAPI()
        var paths: [String: JSONObject] = [:]
        for route in routes {
            let path = AdminAPI.root + "/" + route.path { "{\($0)}" }
            paths[path, default: [:]][route.method.rawValue.lowercased()] = try writer.operation(
                route, isOnPage: needsToken)
        }
        var document: JSONObject = [
            "openapi": "3.1.0", "info": ["title": "Chappe admin API", "version": version], "paths": paths,
            "components": ["schemas": writer.schemas.named],
        ]
        if needsToken {
            let scheme = ["token": ["type": "http", "scheme": "bearer"]]
            document["components"] =
                ["schemas": writer.schemas.named, "securitySchemes": scheme] as JSONObject
            document["security"] = [["token": [String]()]]
        }
        let options: JSONSerialization.WritingOptions = [
            .prettyPrinted, .sortedKeys, .withoutEscapingSlashes,
        ]
        return String(
            decoding: try JSONSerialization.data(withJSONObject: document, options: options), as: UTF8.self)
    }

    private func operation(_ route: RouteOutline, isOnPage: Bool) throws -> JSONObject {
        schemas.object = route.object
        let inPath = route.path.split(separator: "/").filter { $0.first == ":" }.map {
            String($0.dropFirst())
        }
        let parameters = (inPath.map { ($0, "path") } + route.query.map { ($0, "query") }).map {
            ["name": $0, "in": $1, "required": $1 == "path", "schema": ["type": "string"]] as JSONObject
        }
        let responses: [String: JSONObject] = [
            "200": ["description": "The answer.", "content": try content(route.answers)],
            "default": [
                "description": "Why the request failed.", "content": try content([AdminProblem.self]),
            ],
        ]
        var operation: JSONObject = [
            "summary": route.summary, "parameters": parameters, "responses": responses,
            "operationId": ([route.method.rawValue.lowercased()[...]] + route.path.split { !$0.isLetter })
                .joined(separator: "-"),
        ]
        if let role = route.role { operation["x-role"] = role.rawValue }
        if route.isForTenants { operation["x-tenants"] = true }
        var body = try route.body.map { try content([$0]) }
        if isOnPage, route.needsReasonInBody {
            let reason: JSONObject = [
                "type": "object", "required": ["reason"], "properties": ["reason": ["type": "string"]],
            ]
            let own = body?["application/json"]?["schema"]
            body = ["application/json": ["schema": own.map { ["allOf": [$0, reason]] } ?? reason]]
        }
        if let body { operation["requestBody"] = ["required": true, "content": body] as JSONObject }
        return operation
    }

    private func content(_ types: [Any.Type]) throws -> [String: JSONObject] {
        if types[0] == String.self { return ["text/plain": [:]] }
        if types[0] == RawMessage.self { return ["message/rfc822": [:]] }
        let all = try types.filter { $0 != String.self }.map { try schemas.describe($0).schema }
        let schema: JSONObject = all.count == 1 ? all[0] : ["oneOf": all]
        let json = ["application/json": ["schema": schema] as JSONObject]
        // Text beside JSON is a table.
        return all.count == types.count ? json : json.merging(["text/csv": [:]]) { $1 }
    }
}
