import MailValues
import Pacing
import TransportSecurity
import WebTransport

/// Sends requests to one of the etcd members, and turns to the next after a failure. It blocks, and belongs to one thread.
struct EtcdClient {
    /// Longer than an election of etcd usually takes.
    static let timeout = Duration.seconds(2)
    private static let failureLongest = 300

    /// Why the last request to each endpoint failed, if it did.
    private(set) var failures: [String: String] = [:]
    private let endpoints: [String]
    private let messages: EtcdMessages
    private let session: JSONSession
    private var current: Int

    init(_ settings: EtcdSettings) {
        precondition(!settings.endpoints.isEmpty, "the configuration demands an endpoint")
        (endpoints, messages) = (settings.endpoints, EtcdMessages(prefix: settings.prefix + "/"))
        current = .random(in: endpoints.indices)
        session = JSONSession(
            authoritiesFile: settings.authoritiesFile, certificateFile: settings.certificateFile,
            keyFile: settings.keyFile,
            timeout: Self.timeout)
    }

    mutating func send(_ request: GrantMachine.Request) -> GrantMachine.Answer {
        let (endpoint, post) = (endpoints[current], messages.post(for: request))
        do {
            let reply = try session.post(Array(post.body.utf8), to: endpoint + post.path)
            let answer = try messages.answer(to: request, from: reply.body)
            failures[endpoint] = nil
            return answer
        } catch {
            failures[endpoint] = "\(error)".printable(limit: Self.failureLongest)
            current = (current + 1) % endpoints.count
            return .failed
        }
    }
}
