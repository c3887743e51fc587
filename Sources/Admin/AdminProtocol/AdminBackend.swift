package import MailValues

/// The node's interface to the admin server. Calls are concurrent.
///
/// Methods that change something record the caller. The server validates the syntax of a request; the node
/// may still refuse it (`AdminProblem.Code.refused`).
package protocol AdminBackend: AnyObject, Sendable {
    func version() async -> VersionAnswer
    func status() async throws(AdminProblem) -> NodeStatus

    /// In order of id, after `cursor` (the `next` of the page before).
    func queuePage(_ filter: QueueFilter, limit: Int, cursor: String?) async throws(AdminProblem) -> QueuePage
    func queueSummary(
        _ filter: QueueFilter, by grouping: QueueSummary.Grouping, limit: Int
    ) async throws(AdminProblem)
        -> QueueSummary
    /// nil: not in the queue.
    func queueEntry(_ id: QueueID) async throws(AdminProblem) -> QueueEntry?
    /// The octets of a message; nil: not in the queue. Logged as an event before the first octet is given.
    func rawMessage(_ id: QueueID, for caller: Caller) async throws(AdminProblem) -> RawMessage?
    func change(
        _ action: QueueAction, _ request: QueueChangeRequest, by caller: Caller
    ) async throws(AdminProblem)
        -> QueueChangeAnswer

    /// Lines of the message's ledger, each an event as `Telemetry` encodes it, oldest first. Empty: never
    /// heard of it.
    func ledger(_ id: QueueID) async throws(AdminProblem) -> [[UInt8]]
    /// The messages that were received with this Message-ID (brackets or none), oldest first.
    func receptions(of messageID: String) async throws(AdminProblem) -> [QueueID]

    /// Whether the loaded account file has this account.
    func hasAccount(_ name: String) async -> Bool

    func checkConfiguration() async throws(AdminProblem) -> ConfigurationReport
    func reloadConfiguration(by caller: Caller) async throws(AdminProblem) -> ConfigurationReport

    /// `isOn` false takes it back.
    func drain(_ isOn: Bool, reason: String, by caller: Caller) async throws(AdminProblem) -> DrainAnswer
    func store(
        _ task: StoreTask, _ request: StoreTaskRequest, by caller: Caller
    ) async throws(AdminProblem)
        -> StoreTaskAnswer
    func selftestFacts() async throws(AdminProblem) -> SelftestFacts
    /// The metrics page.
    func metrics() async -> String
}

/// The octets of one message, piece by piece.
package struct RawMessage: Sendable {
    package let sizeOctets: Int
    /// nil after the last.
    package let piece: @Sendable (_ number: Int) async throws(AdminProblem) -> [UInt8]?

    package init(
        sizeOctets: Int, piece: @escaping @Sendable (_ number: Int) async throws(AdminProblem) -> [UInt8]?
    ) {
        self.sizeOctets = sizeOctets
        self.piece = piece
    }
}

/// Liveness, readiness and metrics, for orchestrators and monitoring.
package protocol HealthSource: AnyObject, Sendable {
    /// False: restart me.
    func isLive() async -> Bool
    /// nil: send me mail. Otherwise why not: starting, draining, no space.
    func unreadiness() async -> String?
    func metrics() async -> String
}
