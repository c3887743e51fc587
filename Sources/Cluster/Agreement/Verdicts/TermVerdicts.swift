import ClusterInterface
package import MailValues
package import QueueEngine
import Services
import Synchronization
import Timers

/// Decides between an owner and its holder that cannot reach each other, so that at most one of them delivers.
///
/// The verdict is a register. Each member *enrols* once: it copies its verdicts of version 0.3.0 into the registers.
/// Until both parties have enrolled, a wish must win in the old way first.
package final class TermVerdicts: Service {
    private static let retryInterval = Duration.seconds(1)

    private let agreement: Agreement
    private let old: OldVerdicts
    /// Wishes in progress that will not reach a register. The node cannot enrol during one.
    private let unregistered = Atomic(0)
    /// Each process enrols, because the one before it may have been of the older version.
    private let hasEnrolled = Atomic(false)

    /// Waits for the disk.
    package init(_ agreement: Agreement, store: any CopyStore) throws(StoreError) {
        (self.agreement, old) = (agreement, try OldVerdicts(store: store, cluster: agreement.cluster))
    }

    /// Returns whether the holder has the term.
    ///
    /// - Parameter usesEtcd: Where version 0.3.0 keeps the verdict on this term.
    package func decide(
        _ wish: TermVerdict, about other: NodeID, usesEtcd: Bool
    ) async throws(Undecided) -> Bool {
        let parties = Parties(wish, from: agreement.cluster.ownMember.id, about: other)
        func askInOldWay() async throws(Undecided) -> Bool {
            if usesEtcd { return try await old.ask(agreement.seams.etcd(), wish, parties) }
            return try await old.count(wish, about: other)
        }
        if agreement.latest == nil { _ = try? await agreement.look() }
        do {
            unregistered.add(1, ordering: .sequentiallyConsistent)
            defer { unregistered.subtract(1, ordering: .sequentiallyConsistent) }
            if agreement.latest == nil { return try await askInOldWay() }
        }
        do throws(Undecided) {
            var verdict = wish
            if needsOldWay(wish.term, parties) { verdict.isTakenOver = try await askInOldWay() }
            let table = try await agreement.decide { [verdict] in $0.merge(verdict, into: parties.verdictName)
            }
            return table.takesOver(wish.term, parties)
        } catch {
            // An owner does not go on alone with a term that etcd protects.
            let mayVoid = !wish.isTakenOver && !usesEtcd
            var table = agreement.latest
            switch error {
            case .alone: if mayVoid { table = try await voidAlone(wish, parties) { _ in true } }
            case .tooFew, .unstored:
                // † A holder must wait, because an owner with a failed store would not learn of a take-over.
                // † The owner may void alone as long as each take-over needs its vote, even if other members have joined.
                guard mayVoid, !agreement.isOlder(other), let voter = agreement.ownRecord?.voter
                else { throw error }
                table = try await voidAlone(wish, parties) { $0.needs(voter) }
                guard table?.needs(voter) == true else { throw error }
            case .notReady, .contended: throw error
            }
            // † The caller may go on alone, but not against a stored verdict.
            let stored = wish.merged(with: table?.verdict(between: parties))
            guard stored.takesOver(wish.term) != wish.isTakenOver else { throw .alone }
            return !wish.isTakenOver
        }
    }

    /// † Without this record, a holder that returns would win the vote with the owner's help, and repeat deliveries.
    private func voidAlone(
        _ wish: TermVerdict, _ parties: Parties, if isAllowed: @escaping @Sendable (RegisterTable) -> Bool
    ) async throws(Undecided) -> RegisterTable {
        try await agreement.changeOwn(parties.loneVoidName) { table in
            guard isAllowed(table), !table.takesOver(wish.term, parties) else { return }
            table.merge(wish, into: parties.loneVoidName)
        }
    }

    /// Stores that this holder, as one of two, takes a term over without a verdict. Returns false if the term is void.
    ///
    /// † Without this record, an owner that returns would win the vote with the holder's help, and repeat deliveries.
    package func takeOverAlone(_ term: UInt64, from owner: NodeID) async throws(Undecided) -> Bool {
        // A cluster with a member of version 0.3.0 has no table.
        guard agreement.latest != nil else { return true }
        let wish = TermVerdict(term: term, isTakenOver: true)
        let parties = Parties(wish, from: agreement.cluster.ownMember.id, about: owner)
        let table = try await agreement.changeOwn(parties.loneTakeOverName) { table in
            if wish.merged(with: table.verdict(between: parties)) == wish {
                table.merge(wish, into: parties.loneTakeOverName)
            }
        }
        return table.takesOver(term, parties)
    }

    private func needsOldWay(_ term: UInt64, _ parties: Parties) -> Bool {
        [parties.owner, parties.holder].contains { agreement.isOlder($0) || !isEnrolled($0) }
            || agreement.latest?.verdict(parties.oldVoteName).map { $0.term >= term } == true
    }

    private static func enrolmentName(_ node: NodeID) -> String { "enrolled/\(node)" }

    /// After a start, no table is known to be decided. The stored one avoids a needless vote in the old way.
    private func isEnrolled(_ node: NodeID) -> Bool {
        agreement.latest?[Self.enrolmentName(node)].epoch ?? 0 > 1
    }

    private var mustEnrol: Bool {
        agreement.latest != nil
            && !(hasEnrolled.load(ordering: .relaxed) && isEnrolled(agreement.cluster.ownMember.id))
    }

    package func run() async {
        let wakeup = Wakeup()
        agreement.wake(wakeup)
        wakeup.request()
        await wakeup.run(pause: .milliseconds(100), timeout: { mustEnrol ? Self.retryInterval : nil }, step)
    }

    /// One round of `run`.
    package func step() async {
        guard mustEnrol, unregistered.load(ordering: .sequentiallyConsistent) == 0,
            let membership = agreement.membership, let verdicts = await oldVerdicts(in: membership)
        else { return }
        let (name, departed) = (
            Self.enrolmentName(membership.own), Set((membership.departed ?? []).map(\.description))
        )
        do {
            _ = try await agreement.decide { table in
                for (name, verdict) in verdicts { table.merge(verdict, into: name) }
                table.removeVerdicts(among: departed)
                if table[name].epoch == 0 { table.set(name, to: []) }
            }
            // † The second epoch proves that the first is decided, even in a table that is not.
            _ = try await agreement.replace(name, epoch: 1, with: [])
            hasEnrolled.store(true, ordering: .relaxed)
        } catch { return }
    }

    /// By the names of their registers. Nil if etcd does not answer.
    private func oldVerdicts(in membership: Agreement.Membership) async -> [String: TermVerdict]? {
        var verdicts: [String: TermVerdict] = [:]
        let (own, etcd) = (membership.own, agreement.seams.etcd())
        for other in membership.members.map(\.id) where other != own {
            for parties in [Parties(owner: own, holder: other), Parties(owner: other, holder: own)] {
                verdicts[parties.oldVoteName] = old.ownVote(parties)
                guard let etcd else { continue }
                guard let octets = await etcd.read(OldVerdicts.etcdKey(parties)) else { return nil }
                verdicts[parties.verdictName] = TermVerdict(octets: octets)
            }
        }
        return verdicts
    }
}

extension RegisterTable {
    fileprivate func verdict(_ name: String) -> TermVerdict? { TermVerdict(octets: self[name].value) }

    /// The newest verdict. For the same term, the first of these registers wins.
    /// A member writes its own register only if it has not stored the opposite verdict.
    fileprivate func verdict(between parties: Parties) -> TermVerdict? {
        [parties.loneTakeOverName, parties.loneVoidName, parties.verdictName].reduce(nil) { first, name in
            verdict(name)?.merged(with: first) ?? first
        }
    }

    fileprivate func takesOver(_ term: UInt64, _ parties: Parties) -> Bool {
        verdict(between: parties)?.takesOver(term) ?? false
    }

    fileprivate mutating func merge(_ wish: TermVerdict, into name: String) {
        if case let new = wish.merged(with: verdict(name)), new != verdict(name) { set(name, to: new.octets) }
    }

    /// Nobody asks about two nodes that have both left.
    fileprivate mutating func removeVerdicts(among departed: Set<String>) {
        registers = registers.filter { name, _ in
            let parties = name.split(separator: "/").dropFirst()
            return parties.count != 2 || !parties.allSatisfy { departed.contains(String($0)) }
        }
    }
}
