package import AdminProtocol
package import Intake
import MailValues
package import MilterAndSpamdProtocols
package import SMTPProtocol
import Services
import Synchronization
package import Telemetry

/// The milters that this node calls, and their health.
package final class Milters: MilterSource, Service {
    private let settings = Mutex<[MilterSettings]>([])
    /// By name. An entry is removed when the milter has handled a whole message again.
    private let failures = Mutex<[String: NeighbourFailure]>([:])
    private let hostname = Mutex("")
    private let isUsed = Atomic(false)
    private let failureCount: Counter
    let version: String

    package init(version: String, metrics: MetricRegistry) {
        self.version = version
        failureCount = metrics.counter(
            "chappe_milter_failures_total", "Connections to milters that failed or timed out.")
    }

    var ownName: String { hostname.withLock { $0 } }

    package func adopt(_ new: [MilterSettings], hostname name: String) {
        settings.withLock { $0 = new }
        hostname.withLock { $0 = name }
        isUsed.store(!new.isEmpty, ordering: .releasing)
    }

    package func session(at listener: ListenerName) -> (any MilterSession)? {
        guard isUsed.load(ordering: .acquiring) else { return nil }
        let chosen = settings.withLock { $0 }.filter {
            $0.listeners.isEmpty || $0.listeners.contains(listener)
        }
        return chosen.isEmpty ? nil : MilterChain(chosen, listener: listener, self)
    }

    func note(_ failure: NeighbourFailure?, of milter: String) {
        if failure != nil { failureCount.increment() }
        failures.withLock { $0[milter] = failure }
    }

    package var problems: [NodeStatus.Problem] {
        let failures = failures.withLock { $0 }
        return settings.withLock { $0 }.compactMap { milter in
            failures[milter.name].map {
                NodeStatus.Problem(
                    .degraded,
                    "the milter \(milter.name) has failed (\($0)); on-failure is \(milter.onFailure.rawValue)",
                    advice:
                        "check that it runs, and that the node's user can connect to \(milter.address?.description ?? "it")"
                )
            }
        }
    }
}

/// One task works through the questions of one session, so each milter gets them in order.
private final class MilterChain: MilterSession {
    private enum Job: Sendable {
        case ask(MilterStage, MilterClient, @Sendable (Reply?) -> Void)
        case examine(EditableMessage, QueueID, MilterClient, CheckedContinuation<MilterResult, Never>)
    }

    private let jobs: AsyncStream<Job>.Continuation

    init(_ settings: [MilterSettings], listener: ListenerName, _ milters: Milters) {
        let (stream, jobs) = AsyncStream.makeStream(of: Job.self)
        self.jobs = jobs
        // It ends after `close`, because each wait for a milter has a time limit.
        Task.detached {
            let links = settings.map { MilterLink($0, listener: listener, milters) }
            for await job in stream { await Self.perform(job, links) }
            for link in links { await link.quit() }
        }
    }

    deinit { close() }

    func ask(_ stage: MilterStage, _ client: MilterClient, completion: @escaping @Sendable (Reply?) -> Void) {
        if case .terminated = jobs.yield(.ask(stage, client, completion)) {
            completion(MilterVerdict.deferred)
        }
    }

    func examine(_ message: EditableMessage, id: QueueID, _ client: MilterClient) async -> MilterResult {
        await withCheckedContinuation { continuation in
            guard case .terminated = jobs.yield(.examine(message, id, client, continuation)) else { return }
            var result = MilterResult(message)
            result.refusal = MilterVerdict.deferred
            continuation.resume(returning: result)
        }
    }

    func close() { jobs.finish() }

    private static func perform(_ job: Job, _ links: [MilterLink]) async {
        switch job {
        case .ask(let stage, let client, let completion):
            for link in links {
                if let reply = await link.ask(stage, client) { return completion(reply) }
            }
            completion(nil)
        case .examine(let message, let id, let client, let continuation):
            var result = MilterResult(message)
            for link in links where result.refusal == nil && result.discardedBy == nil {
                await link.examine(id, client, &result)
            }
            continuation.resume(returning: result)
        }
    }
}
