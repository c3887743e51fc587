package import AdminProtocol
import ClusterInterface
import ClusterSharing
import Cryptography
import CustomerObjects
import HostSystem
import MailValues
import Services
import Synchronization
import Telemetry
import Timers

/// An erasure takes the way of a change: to the writer, into the log, and from there to every member.
extension CustomerService {
    /// That a tenant asks for itself. Every member keeps them in memory.
    static let erasuresPerTenantMost = 10_000
    /// Changes of the customers wait while so many entries are rewritten.
    private static let entriesPerTurn: UInt64 = 100

    /// Returns when the erasure is safe on a second member.
    package func order(
        _ subject: ErasureSubject, by caller: Caller, reason: String
    ) async throws(AdminProblem) -> LogPosition {
        // A writer of release 0.3.0 sees only the change without a name, and refuses it.
        let request = ChangeRequest(
            changes: [ObjectChange(.tenant, ObjectBody())], author: ChangeAuthor(caller), token: caller.token,
            reason: reason, erasure: subject)
        let answer = await Task { await forwardPatiently(request) }.value
        if let problem = answer.outcomes[0].problem { throw problem }
        return answer.position
    }

    /// On the writer.
    func append(
        _ subject: ErasureSubject, by author: ChangeAuthor, reason: String
    ) async throws(AdminProblem) -> LogPosition {
        try log.delegation?.check(.tenant, now: context.clock())
        if let member = olderMembers.min() {
            throw AdminProblem(
                .refused, "\(member) runs a version that cannot erase", advice: "upgrade all members first")
        }
        // A clock that is ahead would erase later mail.
        if await WallClock.isDisputed() { throw AdminProblem.disputedClock }
        let draft = try erasure(of: subject, by: author, at: context.clock())
        let masked = {
            Erasures([draft]).masking($0 as String, of: draft.tenant, at: draft.period.upperBound)
        }
        let (name, reason) = (draft.isByTenant ? author.name : masked(author.name), masked(reason))
        let (position, problem) = try await log.append(by: name, reason: reason) {
            [self] number, now -> ([ObjectRecord], AdminProblem?) in
            do throws(AdminProblem) {
                let record = try erasure(of: subject, by: author, at: now).record(number: number)
                return (record.map { [$0] } ?? [], nil)
            } catch { return ([], error) }
        }
        if let problem { throw problem }
        var event = Event(.admin, at: context.clock())
        event.add("action", subject.address == nil ? "erase-tenant" : "erase-address")
        event.add("tenant", draft.tenant)
        event.add("by", name)
        event.add("reason", reason)
        context.events.write(event.encoded())
        return position
    }

    private func erasure(
        of subject: ErasureSubject, by author: ChangeAuthor, at now: Timestamp
    ) throws(AdminProblem) -> Erasure {
        if let own = author.tenant,
            erasures.byName.withLock({ $0.values.count { $0.tenant == own } }) >= Self.erasuresPerTenantMost
        {
            throw AdminProblem(
                .refused, "\(own) has reached its limit of \(Self.erasuresPerTenantMost) erasures",
                advice: "ask the provider to erase it")
        }
        var random = SecureRandom()
        let key = erasures.current.keys.min() ?? random.octets(count: 32).hexDigits
        return Erasure(try subject.checked(for: author, in: directory), key: key, at: now)
    }

    /// Erases in this node's log of changes, and among the objects that another log has replaced.
    ///
    /// A tenant's own erasures do not apply here, because a login could hide what it has changed.
    package func erase(_ all: Erasures) async throws {
        let (state, erasures) = (log.stored.state, all.byProvider)
        for first in stride(from: state.first, through: state.head.number, by: Int(Self.entriesPerTurn)) {
            try Task.checkCancellation()
            try await log.inTurn { try await $0.redact(first..<first + Self.entriesPerTurn, erasures.rest) }
        }
        try await log.inTurn { store in
            try await store.discardReplaced { erasures.covers(tenant: $0.tenant, at: $0.stamp.changedAt) }
        }
    }
}
