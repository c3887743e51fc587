import AdminProtocol
import HTTPTypes
import Hummingbird
import NIOCore

/// `GET /v1/queue/<id>/raw`: the content of a message, for privileged callers only.
struct RawRoutes {
    let backend: any AdminBackend
    let readers: Set<UInt32>

    func add(to routes: RouterGroup<AdminContext>) {
        routes.get("queue/:id/raw") { _, context in try await raw(context) }
    }

    private func raw(_ context: AdminContext) async throws -> Response {
        let caller = try context.knownCaller
        try Self.require(caller, among: readers)
        let id = try context.queueID
        guard let message = try await backend.rawMessage(id, for: caller) else {
            throw AdminProblem.notQueued(id)
        }
        return Self.response(message)
    }

    static func require(_ caller: Caller, among readers: Set<UInt32>) throws(AdminProblem) {
        guard caller.login != nil || readers.contains(caller.uid) else {
            throw AdminProblem(
                .forbidden, "user \(caller.uid) may not read messages",
                advice: "run the command as root")
        }
    }

    static func response(_ message: RawMessage) -> Response {
        let body = ResponseBody(contentLength: message.sizeOctets) { writer in
            var number = 0
            while let piece = try await message.piece(number) {
                try await writer.write(ByteBuffer(bytes: piece))
                number += 1
            }
            try await writer.finish(nil)
        }
        return Response(status: .ok, headers: [.contentType: "message/rfc822"], body: body)
    }
}
