internal import CZeroMQ
import Threads

/// One context of libzmq, ended when its last socket is gone.
///
/// zmq(7), "Contexts": a context may be used from any thread.
final class ZeroMQContext: @unchecked Sendable {
    let raw: UnsafeMutableRawPointer

    init(threads: Int = 1) throws(TransportError) {
        guard Self.encrypts else { throw .noEncryption }
        try ThreadScheduling.check()
        // libzmq starts its I/O threads, and one that closes sockets.
        if let obstacle = WorkerThread.obstacle(toStarting: threads + 1) {
            throw .libraryFailed(during: "start a thread", detail: obstacle)
        }
        guard let raw = zmq_ctx_new() else { throw .last(during: "make a context") }
        zmq_ctx_set(raw, ZMQ_IO_THREADS, CInt(threads))
        self.raw = raw
    }

    deinit {
        // Blocks until the I/O threads have let go of everything, which LINGER 0 makes quick.
        while zmq_ctx_term(raw) != 0, zmq_errno() == EINTR {}
    }

    /// Whether the library was built with CURVE.
    static var encrypts: Bool { zmq_has("curve") == 1 }
}
