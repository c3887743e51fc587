import Glibc
import MailValues

/// A port that stays ours while nobody listens on it: clients are refused at once and go to the next host.
///
/// A node that has given up root could not bind its port 25 a second time.
package final class RestingSocket: Sendable {
    let handle: Int32
    private nonisolated(unsafe) var isGivenAway = false  // written once, before the one hand-over
    private let address: IPAddress
    private let port: UInt16

    /// Takes over the descriptor, which keeps listening until `rest`.
    init(_ socket: BoundSocket) {
        handle = socket.release()
        address = socket.address
        port = socket.port
    }

    deinit { if !isGivenAway { close(handle) } }

    /// Stops listening. The binding stays, unless the system chose the port.
    func rest() { BoundSocket.rest(handle) }

    /// Listens again.
    package func resume() throws(ListenError) -> BoundSocket {
        precondition(!isGivenAway, "a resting socket is resumed once")
        isGivenAway = true
        BoundSocket.allowReuse(handle, true)
        return try BoundSocket(resuming: handle, address: address, port: port)
    }
}
