import MailValues
import TransportSecurity

/// What a webhook's endpoint has asked for in its answers: smaller requests, fewer at once, or a pause.
struct EndpointTerms: Sendable {
    /// Well below 100 KB, which is the default limit of Express.
    static let octetsPerRequest = 64_000
    /// After this time, the full size is tried again.
    static let sizeMemory = Duration.seconds(3600)
    static let retryAfterLongest = Duration.seconds(3600)
    /// After a 410 without `Retry-After`.
    static let pauseIfGone = Duration.seconds(60)
    static let pauseShortest = Duration.seconds(1)
    /// From this many failures in a row, the node checks whether the request is their cause.
    static let failuresUntilProbe = 4
    /// A lower limit on requests lasts this many times as long as the pause, so that trying more again costs little.
    static let pausesUntilMoreRequests = 20
    static let creditMost = 16

    var failuresInRow = 0
    /// Each accepted event pays for one refusal without a pause. So an endpoint whose database is down soon gets pauses.
    private var credit = 0
    /// After a 413.
    private var limit: (octets: Int, until: ContinuousClock.Instant)?
    /// After other refusals, whose cause may not have been the size. It grows with each success.
    private var size = octetsPerRequest
    private var wasUnanswered = false
    private var lastRefusal: ContinuousClock.Instant?
    private var requests: (count: Int, until: ContinuousClock.Instant)?
    private(set) var notBefore: ContinuousClock.Instant?

    func octetsMost(now: ContinuousClock.Instant = .now) -> Int {
        min(size, limit.flatMap { now < $0.until ? $0.octets : nil } ?? size)
    }

    /// At once. Zero during a pause.
    func requestsMost(now: ContinuousClock.Instant = .now) -> Int {
        if let notBefore, now < notBefore { return 0 }
        return requests.flatMap { now < $0.until ? $0.count : nil } ?? RequestWindow.sizeMost
    }

    /// An endpoint that refuses content is probed at its first failure.
    var needsProbe: Bool { failuresInRow >= Self.failuresUntilProbe || refusesContent }

    private var refusesContent: Bool { lastRefusal.map { .now < $0 + Self.sizeMemory } ?? false }

    /// Returns whether the endpoint is known to refuse some events while it accepts others.
    mutating func spendCredit() -> Bool {
        guard refusesContent, credit > 0 else { return false }
        credit -= 1
        return true
    }

    mutating func note(successOf events: [[UInt8]], after time: Duration) {
        credit = min(credit + events.count, Self.creditMost)
        // After a timeout, a slow answer warns of the next one. A request far below the size proves nothing.
        guard size < Self.octetsPerRequest,
            time <= RequestWindow.answerTimeLongest || !(wasUnanswered && refusesContent),
            case let octets = Self.octets(of: events), 3 * octets > size
        else { return }
        size = min(size + octets / 4, Self.octetsPerRequest)
    }

    /// The endpoint works, but does not take these events together.
    mutating func note(refusalOf events: [[UInt8]], status: Int?, now: ContinuousClock.Instant = .now) {
        (lastRefusal, wasUnanswered) = (now, status == nil)
        guard status == 413 else { return shrink(below: events) }
        let known = limit.flatMap { now < $0.until ? $0.octets : nil } ?? Self.octetsPerRequest
        limit = (Self.size(known, below: events), now + Self.sizeMemory)
    }

    mutating func shrink(below events: [[UInt8]]) { size = Self.size(size, below: events) }

    /// For a lone request. After a 429 or 503 that names no time, the usual pauses between retries apply.
    mutating func note(_ answer: WebAnswer, now: ContinuousClock.Instant = .now) {
        guard answer.asksForPause, answer.retryAfter != nil || answer.status == 410 else { return }
        pause(for: answer.retryAfter ?? Self.pauseIfGone, now: now)
    }

    /// For one of several requests, whose number may be the cause. A lone request follows the pause.
    ///
    /// - Parameter running: The number of requests at that time. Nil keeps the limit as it is.
    mutating func note(_ answer: WebAnswer, running: Int?, now: ContinuousClock.Instant = .now) {
        guard answer.asksForPause else { return }
        let pause = pause(for: answer.retryAfter ?? Self.pauseShortest, now: now)
        guard let running else { return }
        requests = (max(running / 2, 1), now + pause * Self.pausesUntilMoreRequests)
    }

    /// For a failure that its events did not cause. Many endpoints answer 500 or 502 to too many requests.
    mutating func noteOverload(running: Int, now: ContinuousClock.Instant = .now) {
        guard requestsMost(now: now) >= running else { return }
        requests = (max(running - 1, 1), now + Self.pauseShortest * Self.pausesUntilMoreRequests)
    }

    @discardableResult
    private mutating func pause(for asked: Duration, now: ContinuousClock.Instant) -> Duration {
        let pause = min(max(asked, Self.pauseShortest), Self.retryAfterLongest)
        notBefore = max(notBefore ?? now, now + pause)
        return pause
    }

    /// If a single event was the cause, the size may not have been.
    private static func size(_ present: Int, below events: [[UInt8]]) -> Int {
        events.count > 1 ? min(octets(of: events) / 2, present) : octetsPerRequest
    }

    private static func octets(of events: [[UInt8]]) -> Int {
        events.map(WebhookMessage.octetsMost).reduce(0, +)
    }
}

extension WebAnswer {
    /// Any other failure may come from the content: a proxy answers 502 if an event crashes the application.
    var asksForPause: Bool { retryAfter ?? .zero > .zero || [410, 429, 503].contains(status) }
}
