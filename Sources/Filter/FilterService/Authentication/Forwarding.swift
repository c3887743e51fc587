import ClusterInterface
import FilterValues
import MailValues
import MessageAnalysis

/// What the configured forwarders recorded about a message.
struct Forwarding: Sendable {
    /// The Authentication-Results above the Received field of the first forwarder. The sender may have written those below.
    private(set) var results: [ArraySlice<UInt8>] = []

    /// If the client is a forwarder, replaces it in the context with the host before it.
    init(_ message: inout ExaminedMessage, forwarders: NetworkSet) {
        guard message.context.direction == .incoming, let client = message.context.client,
            forwarders.contains(client)
        else { return }
        let hops = message.view.hops
        // A forwarder's content filter passes mail back to it through loopback.
        let inner = hops.prefix {
            $0.address.map { forwarders.contains($0) || Self.loopback.contains($0) } ?? false
        }
        let origin = hops.dropFirst(inner.count).first
        message.context.forwarder = client
        message.context.client = origin?.address
        message.context.helloName = origin?.helloName
        message.context.reverseName = .unknown
        let fields = message.view.fields
        let end = fields.indices.filter { fields[$0].name == "received" }.prefix(inner.count + 1).last ?? 0
        results = fields[..<end].filter { $0.name == "authentication-results" }.map(\.raw)
    }

    private static let loopback = NetworkSet(["127.0.0.1/32", "::1/128"].compactMap { Network($0) })
}
