package import AdminProtocol

/// Requests to declared routes. `argument` is the value of the path's parameter.
extension AdminClient {
    package typealias Query = [(name: String, value: String)]

    package func get<Answer: Decodable>(
        _ route: Get<Answer>, _ argument: String = "", query: Query = []
    ) throws(Failure) -> Answer {
        try decoded(octets(route, argument, query: query))
    }

    package func octets(
        _ route: Get<some Any>, _ argument: String = "", query: Query = []
    ) throws(Failure) -> [UInt8] {
        try octets(route.outline.path { _ in Self.escaped(argument) }, query: query)
    }

    package func send<Body, Answer: Decodable>(
        _ body: Body, to route: AdminRoute<Body, Answer>, query: Query = []
    ) throws(Failure) -> Answer {
        try send(body, to: route.outline.path, method: route.outline.method.rawValue, query: query)
    }
}
