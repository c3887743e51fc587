import TransportSecurity

/// What came of one request to a webhook's endpoint.
struct PostResult: Sendable {
    private let result: Result<WebAnswer, any Error>
    let time: Duration
    /// An empty request has passed just before this one.
    private(set) var followsProbe = false
    private var isProbe = false

    init(of request: () async throws -> WebAnswer) async {
        let start = ContinuousClock.now
        do { result = .success(try await request()) } catch { result = .failure(error) }
        time = .now - start
    }

    var answer: WebAnswer? { try? result.get() }
    var isTaken: Bool { (200..<300).contains(answer?.status ?? 0) }
    var isTooLarge: Bool { answer?.status == 413 }
    /// One of the events may be the cause.
    var isRefused: Bool { !isTaken && answer?.asksForPause == false && !isTooLarge }
    /// The request's content cannot be the cause.
    var isOutage: Bool { answer?.asksForPause ?? Task.isCancelled }
    /// A probe has shown that the events did not cause their failure.
    var clearsEvents: Bool { isProbe || followsProbe && isTaken }

    var detail: String {
        switch result {
        case .success(let answer): "the answer has status \(answer.status)"
        case .failure(let error): "\(error)"
        }
    }

    /// Posts an empty request and then the failed events again. They are the cause only if they still fail.
    ///
    /// If the empty request fails, this returns its result.
    static func probing(_ events: [[UInt8]], post: ([[UInt8]]) async -> Self) async -> Self {
        var probe = await post([])
        probe.isProbe = true
        guard probe.isTaken else { return probe }
        var again = await post(events)
        again.followsProbe = true
        return again
    }
}
