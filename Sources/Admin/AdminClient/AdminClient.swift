package import AdminProtocol
import FoundationEssentials
import Glibc

/// Client of the admin socket. Each request uses its own connection and blocks until it is answered.
package struct AdminClient: Sendable {
    package enum Failure: Error, Sendable, Equatable, CustomStringConvertible {
        /// The connection failed or timed out.
        case unreachable(path: String, reason: String)
        /// The node's process uses no CPU time, although a request is waiting.
        case frozen(path: String, process: Int32)
        /// The node has left so many connections waiting that the kernel queues no more.
        case backlogFull(path: String)
        /// A change got no answer. The node may have made it, or may make it later.
        indirect case unconfirmed(Failure)
        /// The answer is not valid HTTP, or not the expected JSON.
        case notUnderstood(path: String, detail: String)
        case problem(AdminProblem)

        package var description: String {
            switch self {
            case .unreachable(let path, let reason): "cannot reach the node at \(path): \(reason)"
            case .notUnderstood(let path, let detail): "invalid answer from \(path): \(detail)"
            case .frozen(let path, let process):
                "the node at \(path) is frozen (process \(process) does not answer and uses no CPU time)"
            case .backlogFull(let path): "the node at \(path) accepts no connections"
            case .unconfirmed(let cause): cause.description
            case .problem(let problem): problem.description
            }
        }
    }

    package static let timeoutDefault: Duration = .seconds(60)
    package static let frozenAfterDefault: Duration = .seconds(5)

    package let path: String
    /// How long a running node may stay silent.
    package let timeout: Duration
    /// How long a silent node may use no CPU time before it counts as frozen.
    package let frozenAfter: Duration

    package init(
        path: String = AdminAPI.socketPath, timeout: Duration = timeoutDefault,
        frozenAfter: Duration = frozenAfterDefault
    ) {
        self.path = path
        self.timeout = timeout
        self.frozenAfter = frozenAfter
    }

    package func get<Answer: Decodable>(_ resource: String, query: Query = []) throws(Failure) -> Answer {
        try decoded(octets(resource, query: query))
    }

    package func send<Answer: Decodable>(
        _ body: some Encodable, to resource: String, method: String = "POST", query: Query = []
    ) throws(Failure) -> Answer {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.withoutEscapingSlashes]
        guard let octets = try? encoder.encode(body) else {
            throw .notUnderstood(path: path, detail: "the request cannot be written as JSON")
        }
        // A change sent to a frozen node would wait in the socket and take effect long after the command has failed.
        _ = try answer("GET", Routes.version.outline.path, query: [], body: [])
        do throws(Failure) {
            return try decoded(answer(method, resource, query: query, body: Array(octets)))
        } catch {
            switch error {
            case .frozen, .unreachable: throw .unconfirmed(error)
            case .backlogFull, .unconfirmed, .notUnderstood, .problem: throw error
            }
        }
    }

    /// Percent-encodes a text for use as one path segment.
    package static func escaped(_ text: String) -> String { HTTPRequestText.escaped(text) }

    /// The body of the answer as it came.
    package func octets(_ resource: String, query: Query = []) throws(Failure) -> [UInt8] {
        try answer("GET", resource, query: query, body: [])
    }

    private func answer(
        _ method: String, _ resource: String, query: Query, body: [UInt8]
    ) throws(Failure) -> [UInt8] {
        let request = HTTPRequestText.octets(
            method: method, path: AdminAPI.root + "/" + resource, query: query, body: body)
        let received = try UnixConnection(path: path, timeout: timeout, frozenAfter: frozenAfter).exchange(
            request)
        guard !received.isEmpty else {
            throw .unreachable(path: path, reason: "it closed the connection without an answer")
        }
        let response: HTTPAnswer
        do {
            response = try HTTPAnswer(received)
        } catch {
            throw .notUnderstood(path: path, detail: "\(error)")
        }
        guard response.status == 200 else { throw failure(response) }
        return response.body
    }

    private func failure(_ response: HTTPAnswer) -> Failure {
        if let problem = try? JSONDecoder().decode(AdminProblem.self, from: Data(response.body)) {
            return .problem(problem)
        }
        return .notUnderstood(path: path, detail: "status \(response.status) without a reason")
    }

    package func decoded<Answer: Decodable>(_ octets: [UInt8]) throws(Failure) -> Answer {
        do {
            return try JSONDecoder().decode(Answer.self, from: Data(octets))
        } catch {
            throw .notUnderstood(path: path, detail: "\(error)")
        }
    }
}
