package import DNSRecords
package import MailValues
package import QueueEngine
package import RoutingPolicy
package import SMTPProtocol

/// A complete message and its session, as a `MessageJudge` gets it.
package struct ReceivedMessage: Sendable {
    package let id: QueueID
    package let receivedAt: Timestamp
    package let listener: ListenerName
    package let client: ClientIdentity
    /// The confirmed reverse DNS name, if the lookup has finished.
    package let clientName: String?
    package let helloName: String?
    package let reversePath: ReversePath
    /// After the expansion of aliases.
    package let recipients: [Recipient]
    package let facts: MessageFacts
    package let original: OriginalOctets
    /// The node's resolver. It outlives the judge, which is replaced at each reload.
    package let resolver: (any DNSResolver)?
}
