package import AdminClient
import AdminProtocol

/// Requests by path, so that tests hold the server to its released paths, and can send what no route declares.
extension AdminClient {
    package func get<Answer: Decodable>(_ path: String, query: Query = []) throws(Failure) -> Answer {
        try decoded(octets(path, query: query))
    }

    package func octets(_ path: String, query: Query = []) throws(Failure) -> [UInt8] {
        try octets(Get<String>(path, ""), query: query)
    }

    package func send<Body: Codable & Sendable, Answer: Decodable>(
        _ body: Body, to path: String, method: String = "POST"
    ) throws(Failure) -> Answer {
        try send(body, to: AdminRoute<Body, Answer>(method: .init(rawValue: method), path, ""))
    }
}
