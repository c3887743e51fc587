/// A route of the admin API that a part of the node answers itself.
package struct AdminOperation: Sendable {
    package enum Method: Sendable { case get, post }

    package enum Answer: Sendable {
        case json(any Encodable & Sendable)
        case message(RawMessage)
    }

    package let method: Method
    /// Below `AdminAPI.root`, with parameters: `quarantine/:id/raw`.
    package let path: String
    package let answer: @Sendable (any AdminRequest) async throws -> Answer

    /// `answer` throws `AdminProblem`.
    package init(
        _ method: Method, _ path: String,
        answer: @escaping @Sendable (any AdminRequest) async throws -> Answer
    ) {
        self.method = method
        self.path = path
        self.answer = answer
    }
}

/// A request to an `AdminOperation`.
package protocol AdminRequest: Sendable {
    var caller: Caller { get }
    /// A parameter of the path, or else of the query.
    func parameter(_ name: String) -> String?
    func body<Value: Decodable>(_ type: Value.Type, octetsMost: Int) async throws -> Value
    /// The operator's reason on one line. Throws if it is empty or too long.
    func checkedReason(_ reason: String) throws(AdminProblem) -> String
    /// Throws unless the caller may read the content of messages.
    func requireRightToRead() throws(AdminProblem)
}

extension AdminRequest {
    package func body<Value: Decodable>(_ type: Value.Type) async throws -> Value {
        try await body(type, octetsMost: AdminAPI.requestOctets)
    }
}
