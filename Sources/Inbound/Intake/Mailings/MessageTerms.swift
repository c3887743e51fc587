import AdminProtocol
import MailValues
import QueueEngine
import SMTPProtocol

/// The requests of a client for one message, checked and with absolute times.
struct MessageTerms: Sendable, Equatable {
    private(set) var label: String?
    private(set) var kind: DeliveryRequest.Kind?
    private(set) var start: Timestamp?
    private var expiry: Timestamp?
    private var priority: Int8?

    /// Takes the parts of a request that no earlier request has set.
    mutating func add(_ request: DeliveryRequest, now: Timestamp) throws(RequestProblem) {
        (label, kind, priority) = (
            label ?? request.mailing, kind ?? request.kind, priority ?? request.priority
        )
        if start == nil, let time = try Self.time(request.start, now: now) {
            let longest = DeliveryRequest.startDelayLongest
            guard time <= now + longest else {
                throw RequestProblem(
                    "The start time is more than \(longest.components.seconds / 86_400) days ahead")
            }
            start = time
        }
        if expiry == nil, let time = try Self.time(request.expiry, now: now) {
            guard time > now else { throw RequestProblem("The expiry time has passed") }
            expiry = time
        }
        // RFC 4865 §5.2.2
        if let start, let expiry, start >= expiry {
            throw RequestProblem("The expiry time must be later than the start time")
        }
    }

    private static func time(
        _ time: DeliveryRequest.Time?, now: Timestamp
    ) throws(RequestProblem) -> Timestamp? {
        switch time {
        case nil: return nil
        case .after(let wait): return now + wait
        case .at(let text):
            guard let moment = Moment(text) else {
                throw RequestProblem("A time must have the form 2030-05-17T09:00:00Z")
            }
            return moment.timestamp
        }
    }

    /// - Parameter lifetime: counts from the start time. An expiry can only shorten it (RFC 2852 §4.1).
    func apply(to envelope: inout Envelope, lifetime: Duration) {
        envelope.mailing = Mailing(label: label, kind: kind)
        envelope.priority = priority ?? 0
        let start = start.flatMap { $0 > envelope.acceptedAt ? $0 : nil }
        guard start != nil || expiry != nil else { return }
        if let start { envelope.notBefore = max(start, envelope.notBefore ?? start) }
        let end = (start ?? envelope.acceptedAt) + lifetime
        (envelope.deadline, envelope.expiry) = (min(expiry ?? end, end), expiry)
    }
}

/// Why the node cannot do what a client has asked for. The client may read it, and waiting does not help.
struct RequestProblem: Error, Equatable, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
