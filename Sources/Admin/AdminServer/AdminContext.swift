import AdminProtocol
import Hummingbird
import Logging
import NIOCore

/// The connection and the caller of a request.
struct AdminContext: RequestContext {
    var coreContext: CoreRequestContextStorage
    /// Nil for a request from inside the node.
    let channel: (any Channel)?
    /// Set by `CallerMiddleware`, before any route.
    var caller: Caller?

    init(source: ApplicationRequestContextSource) {
        coreContext = CoreRequestContextStorage(source: source)
        channel = source.channel
    }

    init(caller: Caller) {
        coreContext = CoreRequestContextStorage(source: InsideSource())
        channel = nil
        self.caller = caller
    }

    private struct InsideSource: RequestContextSource {
        var logger: Logger { .silent }
    }

    var maxUploadSize: Int { AdminAPI.requestOctets }
}

/// Identifies the caller through the kernel, and refuses the request if that fails.
struct CallerMiddleware: RouterMiddleware {
    typealias Context = AdminContext

    /// `struct ucred` of Linux, which Glibc shows to C programs with _GNU_SOURCE only.
    private struct Credentials {
        var pid: Int32 = 0
        var uid: UInt32 = .max
        var gid: UInt32 = .max
    }

    /// Linux's number of SO_PEERCRED.
    private static let peerCredentials = NIOBSDSocket.Option(rawValue: 17)

    func handle(
        _ request: Request, context: AdminContext, next: (Request, AdminContext) async throws -> Response
    ) async throws -> Response {
        guard context.caller == nil else { return try await next(request, context) }
        guard let socket = context.channel as? any SocketOptionProvider else {
            return AdminProblem(.internalError, "the connection is not a socket").response
        }
        let future: EventLoopFuture<Credentials> = socket.unsafeGetSocketOption(
            level: .socket, name: Self.peerCredentials)
        guard let peer = try? await future.get(), peer.uid != .max else {
            return AdminProblem(.forbidden, "cannot identify the calling user (SO_PEERCRED)").response
        }
        var context = context
        context.caller = Caller(uid: peer.uid, gid: peer.gid, pid: peer.pid)
        return try await next(request, context)
    }
}
