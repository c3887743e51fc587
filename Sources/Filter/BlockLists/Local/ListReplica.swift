import AdminProtocol
package import ClusterInterface
import Cryptography
import FilterValues
package import MailValues
import ReplicatedFacts
import Synchronization

/// This node's content of a local list: its own file, or the copy of a newer one on another member.
///
/// Each member offers the digest and time of its own file. A node copies the newest one.
package final class ListReplica: Sendable {
    package static let callName = "lists.read"
    static let callTimeout = Duration.seconds(10)
    static let retryInterval = Duration.seconds(5)
    static let offerLifetime = Duration.seconds(86_400)
    /// A file of this age has just been changed, so it is later than every offer that this node has.
    static let freshLongest = Duration.seconds(10)
    /// Twice the number of members of the largest cluster. They fit into one offer.
    static let replacedMost = 64

    private struct Offer {
        var origin: NodeID
        var digest: [UInt8]
        var modified: Timestamp
        /// The times of earlier offers that only seem newer, because their clocks were ahead.
        var replaced: [Timestamp]
    }

    private struct State {
        var list: LocalList
        /// Nil until the time of the own file is known.
        var modified: Timestamp?
        var copy: (file: ListFile, offer: Offer)?
        /// Several members have the copied file as their own.
        var isCopyConfirmed = false
        var fileProblem: String?
        var downloadProblem: String?
        var copyProblem: (text: String, retryAt: Timestamp)?

        var file: ListFile? { copy?.file ?? list.file }
    }

    private let state: Mutex<State>
    private let cluster: (any ClusterAccess)?
    private let shared: SharedFile?

    package init(_ list: LocalList, cluster: (any ClusterAccess)?) {
        state = Mutex(State(list: list))
        self.cluster = cluster
        shared = cluster.map {
            SharedFile(list.key, in: .localLists, lifetime: Self.offerLifetime, cluster: $0)
        }
    }

    package var list: LocalList { state.withLock { $0.list } }
    package var hasFileDigests: Bool { state.withLock { $0.file?.hasFileDigests == true } }
    package var hasContent: Bool { state.withLock { $0.file != nil } }

    package var hasURLs: Bool { state.withLock { $0.file?.hasURLs == true } }

    package func adopt(_ list: LocalList) {
        state.withLock { state in
            // The configuration does not read a downloaded file.
            let file = list.url == nil ? list.file : state.list.file
            state.list = list
            state.list.file = file
        }
    }

    /// When a member last changed the content; nil if this node has none. A time far in the future is a lie.
    package func newestModified(now: Timestamp) -> Timestamp? {
        let known = state.withLock { $0 }
        guard known.file != nil else { return nil }
        let times = offers.map(\.modified) + [known.modified].compactMap { $0 }
        return times.filter { $0.isPlausible(now: now, lead: known.list.interval) }.max()
    }

    package func report(downloadProblem: String?) { state.withLock { $0.downloadProblem = downloadProblem } }

    /// Sets this node's own file; nil if it has none.
    package func update(_ file: ListFile?, modified: Timestamp?) {
        state.withLock { ($0.list.file, $0.modified, $0.fileProblem) = (file, modified, nil) }
    }

    /// The time with which this node has offered the same content before.
    package func offeredTime(of file: ListFile?) -> Timestamp? {
        offers.first { $0.origin == cluster?.ownMember.id && $0.digest == file?.digest }?.modified
    }

    /// Records that the own file has become invalid. Its previous content stays in use.
    package func report(fileProblem: String) { state.withLock { $0.fileProblem = fileProblem } }

    package func hit(for subject: ListSubject) -> ListHit? {
        state.withLock { state in
            guard let entry = state.file?.entry(for: subject) else { return nil }
            var listing = state.list.listing
            listing.meaning = "entry \(entry)"
            // One other member alone must not make this node refuse or block a host.
            if state.copy != nil, !state.isCopyConfirmed, state.list.file?.entry(for: subject) == nil {
                if listing.listClass != .dynamic { listing.listClass = .other }
                listing.meaning += ", copied from one member"
            }
            return ListHit(
                subject: subject, listing: listing, source: "the local list \(state.list.name)",
                isWatched: state.list.mode == .watch)
        }
    }

    package var row: ListRow {
        let state = state.withLock { $0 }
        var row = ListRow(state.list)
        row.problem = state.downloadProblem ?? state.fileProblem ?? state.copyProblem?.text
        if state.file == nil, row.problem == nil {
            row.problem =
                state.list.url == nil ? "there is no file \(row.source)" : "no member has downloaded it yet"
        }
        row.state = row.problem == nil ? .healthy : .failing
        row.entries = state.file?.count
        row.updatedAt = (state.copy?.offer.modified ?? state.modified).map { Moment($0) }
        if state.file != nil { row.member = (state.copy?.offer.origin ?? cluster?.ownMember.id).map(name) }
        return row
    }

    private func name(of member: NodeID) -> String {
        cluster?.members.first { $0.id == member }?.name ?? member.description
    }

    // MARK: Sharing

    /// Offers the own file and fetches a newer one. Call it about once a second, from one task.
    package func synchronize(now: Timestamp) async {
        guard let cluster else { return }
        publishOffer(now: now)
        let (known, offers) = (state.withLock { $0 }, offers)
        let replaced = Set(offers.flatMap(\.replaced))
        let current = offers.filter { !replaced.contains($0.modified) }
        let plausible = current.filter { $0.modified.isPlausible(now: now, lead: known.list.interval) }
        let newest = (plausible.isEmpty ? current : plausible).max {
            ($0.modified, $0.origin) < ($1.modified, $1.origin)
        }
        guard let newest, newest.digest != known.list.file?.digest, newest.origin != cluster.ownMember.id
        else {
            return state.withLock { ($0.copy, $0.copyProblem) = (nil, nil) }
        }
        if let problem = known.copyProblem, now < problem.retryAt { return }
        do {
            let file = try await file(of: newest, in: cluster)
            let isConfirmed = Merge.isWitnessed(
                by: offers.filter { $0.digest == newest.digest }.map(\.origin))
            state.withLock {
                ($0.copy, $0.isCopyConfirmed, $0.copyProblem) = ((file, newest), isConfirmed, nil)
            }
        } catch {
            let text = "cannot copy the file from \(name(of: newest.origin)): \(error)"
            state.withLock { $0.copyProblem = (text, now + Self.retryInterval) }
        }
    }

    /// Ends this node's offer, when the list is no longer configured.
    package func withdraw() { shared?.withdraw() }

    /// The answer to another member's call; nil if it asks for another file.
    package func piece(for request: [UInt8]) -> [UInt8]? {
        guard let fields = NumberedFields(request),
            let file = state.withLock({ $0.list.isShared ? $0.file : nil }), file.digest == fields.octets(1)
        else { return nil }
        return Array(file.octets.dropFirst(fields.number(2)).prefix(SharedFile.pieceOctets))
    }

    private var offers: [Offer] {
        guard let shared, list.isShared else { return [] }
        return shared.offers.compactMap { value in
            NumberedFields(value.octets).map { fields in
                let replaced = fields.list(3).compactMap { NumberedFields($0)?.time(1) }
                return Offer(
                    origin: value.origin, digest: fields.octets(1), modified: fields.time(2),
                    replaced: replaced.filter { $0 > fields.time(2) })
            }
        }
    }

    private func publishOffer(now: Timestamp) {
        let known = state.withLock { $0 }
        guard known.list.isShared, let file = known.list.file, let modified = known.modified else {
            return withdraw()
        }
        var writer = FieldWriter()
        writer.bytes(1, file.digest)
        writer.number(2, UInt64(clamping: modified.milliseconds))
        for time in replacedTimes(by: modified, now: now) {
            var element = FieldWriter()
            element.number(1, UInt64(clamping: time.milliseconds))
            writer.element(3, element.octets)
        }
        shared?.offer(writer.octets, now: now)
    }

    /// The own offer is stored, so the result outlasts a restart.
    private func replacedTimes(by modified: Timestamp, now: Timestamp) -> some Sequence<Timestamp> {
        let offers = offers
        let own = offers.first { $0.origin == cluster?.ownMember.id }
        let isFresh = own?.modified != modified && now - modified <= Self.freshLongest
        let ahead = isFresh ? offers.map(\.modified).filter { $0 > now } : []
        return Set(ahead + (own?.replaced ?? [])).filter { $0 > modified }.sorted().suffix(Self.replacedMost)
    }

    /// If the origin is down, another member may have a copy.
    private func file(of offer: Offer, in cluster: any ClusterAccess) async throws -> ListFile {
        if let file = state.withLock({ $0.file }), file.digest == offer.digest { return file }
        let alive = cluster.members.filter(\.isAlive).map(\.id)
        if alive.contains(offer.origin) {
            return try await fetch(offer.digest, from: offer.origin, in: cluster)
        }
        for member in alive {
            if let file = try? await fetch(offer.digest, from: member, in: cluster) { return file }
        }
        throw CallFailure("the member is down")
    }

    private func fetch(
        _ digest: [UInt8], from member: NodeID, in cluster: any ClusterAccess
    ) async throws -> ListFile {
        var octets: [UInt8] = []
        try await SharedFile.copy(octetsMost: ListFile.octetsLongest) { offset in
            var request = FieldWriter()
            request.bytes(1, digest)
            request.number(2, UInt64(offset))
            return try await cluster.call(
                Self.callName, on: member, request.octets, timeout: Self.callTimeout)
        } write: {
            octets += $0
        }
        guard SHA256.digest(of: octets) == digest, let file = try? ListFile(octets) else {
            throw CallFailure("the copy is invalid")
        }
        return file
    }
}
