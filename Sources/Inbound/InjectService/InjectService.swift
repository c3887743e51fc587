package import SMTPProtocol
package import SMTPTransport
import Synchronization

/// Serves `POST /api/inject/v1` on the listeners with `protocol: http`.
package final class InjectService: Sendable {
    package let keys: IdempotencyKeys
    let receivers: any MailReceiverFactory
    private let bodyOctetsMost: Int
    private let bodyOctets = Mutex(0)

    /// - Parameter bodyOctetsMost: limits the bodies of all requests in progress together.
    package init(receivers: any MailReceiverFactory, keys: IdempotencyKeys, bodyOctetsMost: Int) {
        self.keys = keys
        self.receivers = receivers
        self.bodyOctetsMost = bodyOctetsMost
    }

    /// Answers the requests of one connection.
    package func serve(_ stream: any ClientStream, listener: ListenerName, limits: SessionLimits) async {
        var connection = InjectConnection(self, stream, listener: listener, limits: limits)
        await connection.serve()
    }

    /// Adds to what one request holds. A request that is alone may exceed the limit.
    func reserve(_ octets: Int, held: inout Int) -> Bool {
        bodyOctets.withLock { total in
            guard total + octets <= bodyOctetsMost || total == held else { return false }
            total += octets
            held += octets
            return true
        }
    }

    func release(_ octets: Int) { bodyOctets.withLock { $0 -= octets } }
}
