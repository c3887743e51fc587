import MailValues
import Synchronization
import Threads
import Timers
package import TransportSecurity

/// Concurrent HTTP requests. Each has a thread while it runs, and an idle client has none.
package final class CurlClient: WebClient {
    private let authoritiesFile: String?
    private let userAgent: String
    private let requestsMost: Int
    private let slots: Slots
    private let strangerCount = Atomic(0)
    private let isClosed = Atomic(false)
    /// For `send`.
    private let kept = KeptConnections<HTTPSession>()
    /// For `sendAtOnce`, each with the stranger that it was used for. The last is the newest.
    private let idle = Mutex<[(stranger: String?, session: HTTPSession)]>([])

    /// - Parameter authoritiesFile: The only CA certificates to trust, in PEM. Nil means those of the system.
    package init(authoritiesFile: String?, userAgent: String, requestsMost: Int = 64) {
        (self.authoritiesFile, self.userAgent) = (authoritiesFile, userAgent)
        (self.requestsMost, slots) = (requestsMost, Slots(requestsMost))
    }

    /// Running requests end within a second, and later ones at once.
    package func close() { isClosed.store(true, ordering: .relaxed) }

    /// Asks a server that the operator has named, and keeps the connection. So a request must be safe to repeat.
    ///
    /// Requests beyond `requestsMost` wait, within their timeout. An error can quote the server.
    package func send(_ call: HTTPCall) async throws(WebError) -> WebAnswer {
        let job = { @Sendable [self] () -> Result<WebAnswer, WebError> in
            do {
                let answer = try await slots.with { try await self.sendRepeating(call) }
                return .success(answer)
            } catch { return .failure(error as? WebError ?? .failed(detail: "no answer in time")) }
        }
        guard let limit = call.timeout else { return try await job().get() }
        return try await Timeout.run(within: limit, job).get()
    }

    private func sendRepeating(_ call: HTTPCall) async throws -> WebAnswer {
        guard call.pieces == nil, call.stranger == nil else { return try await send(call, in: newSession()) }
        return try await kept.ask(timeout: call.timeout ?? call.idleLongest) { [self] session in
            let session = session ?? newSession()
            let answer = try await send(call, in: session)
            kept.keep(session)
            return answer
        }
    }

    /// For requests to many servers. The caller keeps to `requestsMost`. A slow request is not repeated.
    package func sendAtOnce(_ call: HTTPCall) async throws -> WebAnswer {
        let used = idle.withLock { idle in
            idle.lastIndex { $0.stranger == call.stranger }.map { idle.remove(at: $0).session }
        }
        let session = used ?? newSession()
        defer { idle.withLock { $0 = ($0 + [(call.stranger, session)]).suffix(requestsMost) } }
        return try await send(call, in: session)
    }

    package func answer(to request: WebRequest) async throws(WebError) -> WebAnswer {
        let (count, url) = (strangerCount.add(1, ordering: .relaxed).newValue, request.url)
        defer { strangerCount.subtract(1, ordering: .relaxed) }
        guard count <= requestsMost, !request.addresses.isEmpty else { throw .notTried }
        var call = HTTPCall(
            "\(url)", timeout: request.timeout, answerOctetsLongest: request.answerOctetsLongest)
        call.pin(url, to: request.addresses)
        if let (type, octets) = request.upload {
            (call.body, call.fields) = (octets, [("Content-Type", type)])
        }
        // A download that has begun is finished, also if its caller is cancelled.
        return try await Task { [call] in try await send(call, in: newSession()) }.result
            .mapError { $0 as? WebError ?? .notTried }.get()
    }

    private func newSession() -> HTTPSession { HTTPSession(authoritiesFile: authoritiesFile) }

    /// Throws a `WebError`, or a `CancellationError` if the task was cancelled before the answer.
    private func send(_ call: HTTPCall, in session: HTTPSession) async throws -> WebAnswer {
        guard !isClosed.load(ordering: .relaxed) else { throw WebError.notTried }
        var call = call
        call.fields.append(("User-Agent", userAgent))
        let isCancelled = Atomic(false)
        let result: Result<WebAnswer, WebError> = await withTaskCancellationHandler {
            await WorkerThread.run(name: "https") { [self, call] in
                let goesOn = { (_: Bool) in
                    !isCancelled.load(ordering: .relaxed) && !self.isClosed.load(ordering: .relaxed)
                }
                return Result { () throws(WebError) in try session.send(call, goesOn: goesOn) }
            } ?? .failure(.notTried)
        } onCancel: {
            isCancelled.store(true, ordering: .relaxed)
            session.wake()
        }
        if result == .failure(.notTried) { try Task.checkCancellation() }
        return try result.get()
    }
}
