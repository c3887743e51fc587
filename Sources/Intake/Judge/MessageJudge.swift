/// Examines a complete message before the node replies to the end of data.
///
/// Intake calls it in a task of its own, outside the event loop, and it may take seconds. It does not throw: if a
/// scanner fails, the judge decides whether to accept, hold or refuse.
///
/// If the session ends or `SessionLimits.answerTimeout` passes, intake cancels the task and ignores its result. The
/// message counts against the `OctetBudget` until the judge returns.
package protocol MessageJudge: AnyObject, Sendable {
    /// Completes "timed out waiting for …" in events.
    var name: String { get }

    /// If false, intake skips the judge for clients that may relay: by login, network or certificate.
    var examinesRelayClients: Bool { get }

    func judge(_ message: ReceivedMessage) async -> Judgement
}

extension MessageJudge {
    package var examinesRelayClients: Bool { true }
}
