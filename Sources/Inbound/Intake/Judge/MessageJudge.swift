package import MailValues

/// Examines a complete message before the node replies to the end of data.
///
/// Intake calls it in a task of its own, and it may wait for seconds. It must not block, because the
/// task may run on the event loop. It does not throw: if a scanner fails, the judge decides whether to accept, hold or refuse.
///
/// If the session ends or `SessionLimits.answerTimeout` passes, intake cancels the task and ignores its result. The
/// message counts against the `OctetBudget` until the judge returns.
package protocol MessageJudge: AnyObject, Sendable {
    /// Completes "timed out waiting for …" in events.
    var name: String { get }

    /// If false, intake skips the judge for clients that may relay: by login, network or certificate.
    var examinesRelayClients: Bool { get }

    /// If true, intake checks for campaigns after the judge, which sets `Judgement.isFromKnownSender`.
    var recognisesSenders: Bool { get }

    /// Read on the event loop for each new connection.
    var load: JudgeLoad { get }

    /// A client that may not relay has connected to an MX listener. Called on the event loop: it must not wait.
    func clientConnected(_ address: IPAddress)

    /// Where the task of one message runs. If it is nil, a small message stays on the event loop.
    func makeExecutor() -> (any TaskExecutor)?

    func judge(_ message: ReceivedMessage) async -> Judgement

    /// A judged message got other ids, because it was split or its body was changed.
    func message(_ id: QueueID, isStoredAs ids: [QueueID])
}

extension MessageJudge {
    package var examinesRelayClients: Bool { true }
    package var recognisesSenders: Bool { false }
    package func makeExecutor() -> (any TaskExecutor)? { nil }
    package var load: JudgeLoad { .normal }
    package func clientConnected(_ address: IPAddress) {}
    package func message(_ id: QueueID, isStoredAs ids: [QueueID]) {}
}

/// Receives the mail for an address that the node serves itself, from any client and instead of the filter.
///
/// Such a message has no other recipients. The judgement must refuse or discard it.
package protocol MailResponder: MessageJudge {
    /// Called for each recipient, on the event loop.
    func owns(_ recipient: Mailbox) -> Bool
}
