/// The role of a user of the web page. Each may do what the ones before it may.
package enum PageRole: String, Codable, Sendable, CaseIterable, Comparable {
    case view
    case helpDesk = "help-desk"
    case administrator

    package static func < (left: Self, right: Self) -> Bool {
        allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0
    }
}

/// A route of the admin API. The server, the client, the page's permissions and the OpenAPI document follow from it.
package struct AdminRoute<Body: Codable & Sendable, Answer>: Sendable {
    package let outline: RouteOutline

    /// - Parameters:
    ///   - method: GET for a `Get`, and POST for other routes, unless it is given.
    ///   - target: the path below `AdminAPI.root`, and the names in the query: `queue/:id`, `learning?limit&content`.
    ///   - role: the lowest role that may use the route on the page. Without one, the page does not serve it.
    ///   - isForTenants: the users of a tenant may use it too. The handler must then limit them to `Caller.tenant`.
    ///   - summary: one line for the OpenAPI document.
    ///   - other: a second type that the answer can have.
    ///   - object: the fields of each `ObjectBody` in the request and the answer.
    package init(
        method: RouteOutline.Method? = nil, _ target: String, role: PageRole? = nil,
        isForTenants: Bool = false,
        _ summary: String, or other: Any.Type? = nil, object: ObjectOutline? = nil
    ) {
        let words = target.split { $0 == "?" || $0 == "&" }.map(String.init)
        outline = RouteOutline(
            method: method ?? (Body.self == Never.self ? .get : .post), path: words[0],
            query: Array(words.dropFirst()),
            role: role, isForTenants: isForTenants, object: object, summary: summary,
            body: Body.self == Never.self || Body.self == NoBody.self ? nil : Body.self,
            answers: [Answer.self, other].compactMap { $0 })
    }
}

/// A route that changes nothing.
package typealias Get<Answer> = AdminRoute<Never, Answer>

/// An `AdminRoute` without its type parameters.
package struct RouteOutline: Sendable {
    package enum Method: String, Sendable {
        case get = "GET", post = "POST", put = "PUT", patch = "PATCH", delete = "DELETE"
    }

    package let method: Method
    package let path: String
    package let query: [String]
    package let role: PageRole?
    package let isForTenants: Bool
    package let object: ObjectOutline?
    package let summary: String
    package let body: Any.Type?
    /// `String` is plain text, and `RawMessage` is a message. All other types are JSON.
    package let answers: [Any.Type]

    /// On the page, each change needs a reason. The routes of the customers take it in the query.
    package var needsReasonInBody: Bool { method != .get && !query.contains("reason") }

    /// The path, with a text in place of each parameter.
    package func path(filling text: (_ name: String) -> String) -> String {
        path.split(separator: "/").map { $0.first == ":" ? text(String($0.dropFirst())) : String($0) }.joined(
            separator: "/")
    }
}

/// The body of a change that needs none. The server does not read it.
package struct NoBody: Codable, Sendable {
    package init() {}
}
