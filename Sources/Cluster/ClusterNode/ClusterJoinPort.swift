package import Cryptography
package import GossipTransport
package import MailValues
package import Membership
package import QueueEngine

/// A member's join port and member list. An admission is stored before the new node gets the reply.
package struct ClusterJoinPort: Sendable {
    package struct Outcome: Sendable {
        /// Includes the new member.
        package var book: AdmissionBook
        /// The caller publishes it, and admits its key to the transport.
        package var admitted: Admission?
        package var refusal: JoinRefusal?
        /// Nil if the admission could not be stored. The new node may try again.
        package var answer: [UInt8]?
        package var failure: StoreError?
    }

    private let handler: JoinHandler
    private let store: ClusterStore

    package init(identity: Ed25519PrivateKey, store: ClusterStore) {
        handler = JoinHandler(identity: identity)
        self.store = store
    }

    /// Checks one request, and stores the admission.
    package func serve(
        _ request: JoinRequest, book: AdmissionBook, introductions: [Introduction], evictions: [Order] = [],
        departed: Set<NodeID> = [], now: Timestamp
    ) async -> Outcome {
        var outcome = Outcome(book: book)
        let actions = handler.handle(
            request.octets, from: request.key.octets, book: &outcome.book, introductions: introductions,
            evictions: evictions, departed: departed, now: now)
        for action in actions {
            switch action {
            case .admit(let admission):
                // Without it on disk a restart would have used the token and not know the node.
                if let failure = await store.admit(admission) {
                    return Outcome(book: book, failure: failure)
                }
                outcome.admitted = admission
            case .answer(let octets): outcome.answer = octets
            case .refused(let refusal): outcome.refusal = refusal
            }
        }
        return outcome
    }
}
