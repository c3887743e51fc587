import AdminProtocol
import Hummingbird
import NIOCore

/// The connection of a request to the admin socket.
struct AdminContext: RequestContext {
    /// `struct ucred` of Linux, which Glibc shows to C programs with _GNU_SOURCE only.
    private struct Credentials {
        var pid: Int32 = 0
        var uid: UInt32 = .max
        var gid: UInt32 = .max
    }

    /// Linux's number of SO_PEERCRED.
    private static let peerCredentials = NIOBSDSocket.Option(rawValue: 17)

    var coreContext: CoreRequestContextStorage
    private let socket: (any SocketOptionProvider)?

    init(source: ApplicationRequestContextSource) {
        coreContext = CoreRequestContextStorage(source: source)
        socket = source.channel as? any SocketOptionProvider
    }

    /// Nil if the kernel does not identify the caller.
    func caller() async -> Caller? {
        let future: EventLoopFuture<Credentials>? = socket?.unsafeGetSocketOption(
            level: .socket, name: Self.peerCredentials)
        guard let peer = try? await future?.get(), peer.uid != .max else { return nil }
        return Caller(uid: peer.uid, gid: peer.gid, pid: peer.pid)
    }
}
