import Cryptography
import Dispatch
import SMTPProtocol
import Synchronization

/// Our side of one SCRAM exchange. It computes outside the event loop, because the server sets the iteration count.
final class ClientAuthentication: Sendable {
    private let name: String
    private let password: String
    private let client = Mutex<ScramClient?>(nil)

    init(_ credentials: DialTarget.Credentials) {
        name = PreparedName(credentials.user)?.text ?? credentials.user
        password = OpaqueString(credentials.password)?.text ?? credentials.password
    }

    /// Passes the next message to `completion` on `lane`, or nil if the server's message or proof is invalid.
    func answer(
        _ challenge: [UInt8]?, on lane: EventLoopLane, completion: @escaping @Sendable ([UInt8]?) -> Void
    ) {
        DispatchQueue.global().async {
            let response = self.response(to: challenge)
            lane.run { completion(response) }
        }
    }

    private func response(to challenge: [UInt8]?) -> [UInt8]? {
        client.withLock { client in
            if let challenge { return try? client?.respond(to: challenge) }
            var random = SecureRandom()
            client = ScramClient(
                name: name, password: password, binding: .unsupported,
                entropy: random.octets(count: ScramClient.nonceOctets))
            return client?.firstMessage
        }
    }
}
