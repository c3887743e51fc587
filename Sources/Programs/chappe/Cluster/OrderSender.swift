import AdminClient
import AdminProtocol
import Campaigns
import ClusterInterface
import ClusterSharing
import FilterValues
import MailValues
import Membership
import ReplicatedFacts
import Reputation

/// Sends orders about hosts, campaigns and entries: signed for a cluster, unsigned for a standalone node.
struct OrderSender {
    /// Nil on a standalone node, where access to the admin socket is enough.
    let keyHolder: Operator?
    private let client: AdminClient
    private let now: Timestamp

    init(_ options: OperatorKeyOptions, _ client: AdminClient, now: Timestamp) throws {
        self.client = client
        self.now = now
        let facts: ClusterFacts = try client.get(Routes.cluster)
        keyHolder = facts.cluster == nil ? nil : try Operator(options, client, now: now)
    }

    func block(
        _ subject: BlockSubject, isLifted: Bool = false, reason: String, lifetime: Span?
    ) throws -> OrderAnswer {
        let end = try end(of: lifetime)
        guard let keyHolder else {
            return try order(
                .block, "\(subject)", isLifted: isLifted, reason: reason, seconds: lifetime?.seconds)
        }
        return try keyHolder.order(
            Order.Subject(.block, subject.octets), isLifted: isLifted, reason: reason, expires: end)
    }

    /// Sends one or more entries in one request.
    func entries(
        _ texts: [String], in table: OrderedTable, isLifted: Bool, reason: String, lifetime: Span?
    ) throws -> OrderAnswer {
        let end = try end(of: lifetime)
        let subjects = try texts.map { text in
            guard let subject = table.subject(of: text) else {
                throw Complaint("an entry must have 1 to \(OrderedEntry.textOctetsLongest) bytes", .usage)
            }
            return (subject, payload: Array(text.utf8))
        }
        guard let keyHolder else {
            let named = texts.map { "\(table.name) \($0)" }
            return try order(
                .entry, named[0], more: Array(named.dropFirst()), isLifted: isLifted, reason: reason,
                seconds: lifetime?.seconds)
        }
        return try keyHolder.order(subjects, isLifted: isLifted, reason: reason, expires: end)
    }

    func addCampaign(_ fingerprint: Fingerprint, reason: String, lifetime: Span) throws -> OrderAnswer {
        let end = try end(of: lifetime)
        guard let keyHolder else {
            return try order(.verdict, "\(fingerprint)", reason: reason, seconds: lifetime.seconds)
        }
        return try keyHolder.order(Order.Subject(.verdict, fingerprint.octets), reason: reason, expires: end)
    }

    /// Lifts an order against a fingerprint for the rest of that order's lifetime.
    func liftCampaign(_ fingerprint: Fingerprint, of order: OrderRow, reason: String) throws {
        let end = order.expires?.timestamp
        if let keyHolder {
            _ = try keyHolder.order(
                Order.Subject(.verdict, fingerprint.octets), isLifted: true, reason: reason, expires: end)
        } else {
            let left = end.map { max(1, Int(($0 - now).wholeMilliseconds / 1000)) }
            _ = try self.order(.verdict, "\(fingerprint)", isLifted: true, reason: reason, seconds: left)
        }
    }

    func revoke(_ revocation: Revocation, reason: String, lifetime: Span) throws -> OrderAnswer {
        let end = try end(of: lifetime)
        if let keyHolder {
            return try keyHolder.order(
                Order.Subject(.revocation, revocation.subjectOctets), reason: reason,
                payload: revocation.octets, expires: end)
        }
        guard case .fingerprint(let fingerprint) = revocation.subject else {
            throw Complaint(
                "this node is in no cluster: give fingerprints instead of --origin", .usage)
        }
        return try order(.revocation, "\(fingerprint)", reason: reason, seconds: lifetime.seconds)
    }

    /// Lets a command with several orders validate the lifetime before it sends the first.
    func check(_ lifetime: Span) throws { _ = try end(of: lifetime) }

    /// The expiry time. It is validated here, so that the operator sees the error.
    private func end(of lifetime: Span?) throws -> Timestamp? {
        guard let lifetime else { return nil }
        let longest = Span(seconds: Order.daysLongest * 86_400)
        guard (1...longest.seconds).contains(lifetime.seconds) else {
            throw Complaint(
                "the duration must be 1s at least and \(Order.daysLongest)d at most, not \(lifetime)",
                .usage)
        }
        return now + .seconds(lifetime.seconds)
    }

    private func order(
        _ kind: LocalOrderRequest.Kind, _ subject: String, more: [String] = [], isLifted: Bool = false,
        reason: String,
        seconds: Int?
    ) throws -> OrderAnswer {
        var request = LocalOrderRequest(
            kind: kind, subject: subject, isLifted: isLifted, reason: try Operator.reason(reason),
            seconds: seconds, by: Operator.name)
        request.more = more.isEmpty ? nil : more
        return try client.send(request, to: Routes.localOrder)
    }
}
