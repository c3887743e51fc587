package import FilterValues
package import MailValues
package import MilterAndSpamdProtocols
package import SMTPProtocol

/// The milters of a node, as intake uses them.
package protocol MilterSource: Sendable {
    /// Nil if the listener has no milters. Called on the event loop.
    func session(at listener: ListenerName) -> (any MilterSession)?
}

/// The conversation of one SMTP session with its milters. Questions are answered in order, on any thread.
///
/// It does not throw: the settings of a milter say what its failure means.
package protocol MilterSession: Sendable {
    /// The completion gets nil if the command may pass.
    func ask(_ stage: MilterStage, _ client: MilterClient, completion: @escaping @Sendable (Reply?) -> Void)
    func examine(_ message: EditableMessage, id: QueueID, _ client: MilterClient) async -> MilterResult
    func close()
}

package enum MilterStage: Sendable {
    case connect, hello
    case mail(MailCommand)
    case recipient(RecipientCommand)
}

/// What is known about the client at one stage.
package struct MilterClient: Sendable {
    package var facts: ConnectionFacts
    package var direction: MailDirection
    package var name: String?
    /// Gives the name, which is usually not known yet at connect.
    package var nameLookup: Task<String?, Never>?
    package var helloName: String?
    package var isExtended = false
    package var account: String?
    /// The SASL mechanism of the login.
    package var mechanism: String?

    package init(facts: ConnectionFacts, direction: MailDirection) {
        self.facts = facts
        self.direction = direction
    }
}

/// What the milters did with a complete message.
package struct MilterResult: Sendable {
    package var message: EditableMessage
    package var refusal: Reply?
    /// The name of the milter that discarded the message.
    package var discardedBy: String?
    /// `isFailure` is false if the milter has asked for the hold.
    package var holds: [(milter: String, reason: String, isFailure: Bool)] = []
    /// One line for each milter, for the history of the message.
    package var notes: [String] = []

    package init(_ message: EditableMessage) { self.message = message }
}
