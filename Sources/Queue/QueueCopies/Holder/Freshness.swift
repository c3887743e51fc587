import ClusterSharing
import MailValues

/// What a holder knows about whether the owner has changed messages behind its copies.
///
/// With a take-over by time, an owner that loses its holder stops delivering, so silence leaves the copies current. Without,
/// it works on. Its silence then needs an explanation, such as a refused connection.
enum Freshness: Sendable, Equatable {
    /// The owner has called, and its next call must come by then.
    case current(until: Timestamp)
    /// The owner has stopped while the copies were current. † It may start again behind a cut, and deliver after `idleUntil`.
    case ownerStopped(currentUntil: Timestamp, idleUntil: Timestamp)
    /// One side was down for a while. † Only the observers know whether the owner has worked on meanwhile.
    case interrupted
    /// † The owner may have delivered, held or deleted any of the messages.
    case behind

    /// How late the owner's next call may be, or the sign that it has stopped.
    static let tolerance = Duration.seconds(3)
    /// An owner that starts and reaches no member delivers no earlier mail for this time.
    static let idleTime = NodeCatchUp.Times().earlierMail
    /// The stored `idleUntil` moves in such steps, so that a refused connection seldom causes a write.
    private static let idleStepMilliseconds: UInt64 = 5000

    /// After a start of the holder.
    init(_ record: PairRecord, now: Timestamp) {
        switch record.evidence {
        case .unknown: self = .interrupted
        case .ownerStopped:
            let until = Timestamp(milliseconds: Int64(clamping: record.ownerIdleUntil))
            // A later time means that the uptime went back, as in a new time namespace.
            let isPossible = until <= now + Self.idleTime
            self = .ownerStopped(currentUntil: .longAgo, idleUntil: isPossible ? until : .longAgo)
        case .behind: self = .behind
        }
    }

    /// Puts the part that outlasts a restart into the record.
    func store(in record: inout PairRecord) {
        switch self {
        case .current, .interrupted: (record.evidence, record.ownerIdleUntil) = (.unknown, 0)
        case .ownerStopped(_, let idleUntil):
            let until = UInt64(clamping: idleUntil.milliseconds)
            (record.evidence, record.ownerIdleUntil) = (
                .ownerStopped, until - until % Self.idleStepMilliseconds
            )
        case .behind: (record.evidence, record.ownerIdleUntil) = (.behind, 0)
        }
    }

    var isOwnerStopped: Bool { if case .ownerStopped = self { true } else { false } }

    /// Whether the holder waits for a request that is current.
    var needsCatchUp: Bool { self == .interrupted || self == .behind }

    static func deadline(after request: CopyRequest, at now: Timestamp) -> Timestamp {
        now + (request.callInterval ?? TakeOverTerms.callIntervalLongest) + tolerance
    }

    /// - Parameter isTimed: Whether the terms before this request had a take-over by time.
    mutating func called(with request: CopyRequest, hasCopies: Bool, isTimed: Bool, now: Timestamp) {
        let next = Self.deadline(after: request, at: now)
        let renewed: Freshness =
            request.stops
            ? .ownerStopped(currentUntil: next, idleUntil: now + Self.idleTime) : .current(until: next)
        switch self {
        case _ where request.isCurrent || !hasCopies: self = renewed
        case .current(let until): self = isTimed || now <= until ? renewed : .behind
        // A request that was on its way may be handled after the stop was seen. A sick owner repeats its stop.
        case .ownerStopped(let until, let idleUntil):
            self = now <= (request.stops ? idleUntil : until) ? renewed : .interrupted
        case .interrupted, .behind: break
        }
    }

    /// † A late sign proves nothing: the owner may have been cut off first, and have died afterwards.
    mutating func sawOwnerStop(now: Timestamp) {
        guard let (current, trusted) = deadlines, now <= trusted else { return }
        self = .ownerStopped(currentUntil: current, idleUntil: now + Self.idleTime)
    }

    /// For an owner that may deliver without its holder.
    mutating func expire(now: Timestamp) {
        if let deadlines, now > deadlines.trusted { self = .behind }
    }

    /// Until when the owner's next call is in time, and until when the copies are current without any sign.
    private var deadlines: (current: Timestamp, trusted: Timestamp)? {
        switch self {
        case .current(let until): (until, until)
        case .ownerStopped(let currentUntil, let idleUntil): (currentUntil, idleUntil)
        case .interrupted, .behind: nil
        }
    }
}
