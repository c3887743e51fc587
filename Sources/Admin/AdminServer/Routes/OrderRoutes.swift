import AdminProtocol
import Hummingbird

/// `POST /v1/orders`.
extension ClusterRoutes {
    func addOrders(to routes: RouterGroup<AdminContext>) {
        routes.post("orders") { request, context in
            var body = try await request.body(LocalOrderRequest.self)
            body.reason = try Reason.checked(body.reason)
            // It stands in logs as the reason does.
            if let by = body.by { body.by = try Reason.checked(by) }
            return .json(try await backend.order(body, by: try context.knownCaller)) as Response
        }
    }
}
