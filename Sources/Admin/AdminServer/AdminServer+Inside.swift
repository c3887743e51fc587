package import AdminProtocol
import HTTPTypes
import Hummingbird
import NIOCore

extension AdminServer {
    /// The same routes for the web page, without a socket. `target` is a path with its query; a body makes it a POST.
    package var insideResponder:
        @Sendable (_ target: String, _ body: [UInt8]?, Caller) async -> (status: Int, body: [UInt8])
    {
        let responder = router().buildResponder()
        return { target, body, caller in
            let request = Request(
                head: HTTPRequest(
                    method: body == nil ? .get : .post, scheme: nil, authority: nil, path: target),
                body: RequestBody(buffer: ByteBuffer(bytes: body ?? [])))
            let collector = Collector()
            do {
                let response = try await responder.respond(to: request, context: AdminContext(caller: caller))
                try await response.body.write(collector)
                return (response.status.code, collector.octets)
            } catch { return (HTTPResponse.Status.internalServerError.code, []) }
        }
    }
}

private final class Collector: ResponseBodyWriter {
    var octets: [UInt8] = []

    func write(_ buffer: ByteBuffer) { octets += buffer.readableBytesView }
    func finish(_ trailingHeaders: HTTPFields?) {}
}
