import AdminProtocol
import HTTPTypes
import Hummingbird

/// The routes that parts of the node declare as `AdminOperation`.
struct OperationRoutes {
    private struct OperationRequest: AdminRequest {
        let caller: Caller
        let request: Request
        let context: AdminContext
        let readers: Set<UInt32>

        func parameter(_ name: String) -> String? {
            context.parameters.get(name) ?? request.queryPairs.first { $0.name == name }?.value
        }

        func body<Value: Decodable>(_ type: Value.Type, octetsMost: Int) async throws -> Value {
            try await request.body(type, octetsMost: octetsMost)
        }

        func checkedReason(_ reason: String) throws(AdminProblem) -> String { try Reason.checked(reason) }

        func requireRightToRead() throws(AdminProblem) { try RawRoutes.require(caller, among: readers) }
    }

    let operations: [AdminOperation]
    let readers: Set<UInt32>

    func add(to routes: RouterGroup<AdminContext>) {
        for operation in operations {
            routes.on(RouterPath(operation.path), method: operation.method == .get ? .get : .post) {
                request, context -> Response in
                let asked = OperationRequest(
                    caller: try context.knownCaller, request: request, context: context, readers: readers)
                switch try await operation.answer(asked) {
                case .json(let value): return .json(value)
                case .message(let message): return RawRoutes.response(message)
                }
            }
        }
    }
}
