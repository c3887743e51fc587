import MailValues
import TransportSecurity

/// What a webhook's endpoint has asked for in its answers: smaller requests, fewer at once, or a pause.
struct EndpointTerms: Sendable {
    /// Well below 100 KB, which is the default limit of Express.
    static let octetsPerRequest = 64_000
    /// After this time, the full size is tried again.
    static let sizeMemory = Duration.seconds(3600)
    static let retryAfterLongest = Duration.seconds(3600)
    /// After a 410 or a 429 without `Retry-After`.
    static let pauseDefault = Duration.seconds(60)
    /// From this many failures in a row, the node checks whether the request is their cause.
    static let failuresUntilProbe = 4
    /// A lower limit on requests lasts this many times as long as the pause, so that trying more again costs little.
    static let pausesUntilMoreRequests = 20

    var failuresInRow = 0
    private var size: (octets: Int, until: ContinuousClock.Instant)?
    private var requests: (count: Int, until: ContinuousClock.Instant)?
    private(set) var notBefore: ContinuousClock.Instant?

    func octetsMost(now: ContinuousClock.Instant = .now) -> Int {
        size.flatMap { now < $0.until ? $0.octets : nil } ?? Self.octetsPerRequest
    }

    /// At once. Zero during a pause.
    func requestsMost(now: ContinuousClock.Instant = .now) -> Int {
        if let notBefore, now < notBefore { return 0 }
        return requests.flatMap { now < $0.until ? $0.count : nil } ?? RequestWindow.sizeMost
    }

    /// An endpoint that has refused a request's content within `sizeMemory` is probed at its first failure.
    func needsProbe(now: ContinuousClock.Instant = .now) -> Bool {
        failuresInRow >= Self.failuresUntilProbe || size.map { now < $0.until } == true
    }

    /// The endpoint works, but does not take these events together.
    mutating func note(refusalOf events: [[UInt8]], now: ContinuousClock.Instant = .now) {
        let half = min(events.map(WebhookMessage.octetsMost).reduce(0, +) / 2, octetsMost(now: now))
        // A single event was the cause, so the size may not have been.
        size = (events.count > 1 ? half : Self.octetsPerRequest, now + Self.sizeMemory)
    }

    /// - Parameter running: The number of requests at that time, if that may be the cause.
    mutating func note(_ answer: WebAnswer, running: Int? = nil, now: ContinuousClock.Instant = .now) {
        guard let asked = answer.retryAfter ?? ([410, 429].contains(answer.status) ? Self.pauseDefault : nil)
        else { return }
        let pause = min(asked, Self.retryAfterLongest)
        notBefore = max(notBefore ?? now, now + pause)
        guard let running else { return }
        requests = (max(running / 2, 1), now + pause * Self.pausesUntilMoreRequests)
    }
}
