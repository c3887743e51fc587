package import AdminProtocol
import ClusterInterface
import ClusterSharing
import FoundationEssentials
import HostSystem
import MailValues
import QueueEngine
import Synchronization

/// What operators can ask about the copies.
extension CopyService {
    private static let countCall = "copies/count"
    private static let (tellCall, lostCall) = ("copies/uncopied", "copies/lost")
    /// How often a node tells where its copies are.
    private static let tellInterval = Duration.seconds(5)
    /// One of them may be lost together with this node.
    private static let listKeepersMost = 2
    private static let verifyPatience = Duration.seconds(8)
    private static let slowVerification = Duration.milliseconds(1500)

    package var counts: CopyReport.Member {
        let (living, now) = (Set(context.cluster.livingOthers), context.uptime())
        let (copied, uncopied) = store.state.withLock { state in
            state.links.reduce(into: (0, state.bare.count)) { sums, link in
                let isHolding =
                    (living.contains(link.holder) || link.term.isParked(at: now))
                    && link.term.state != .voiding
                let queued = link.tally.all - link.tally.finished
                let keepsUp = link.isSettled && !link.term.isSlow(at: now)
                let lacking = isHolding ? keepsUp ? link.tally.unsure : link.tally.missing : queued
                sums = (sums.0 + queued - lacking, sums.1 + lacking)
            }
        }
        let held = holder.holdings.reduce(0) { $0 + $1.count }
        let unshared =
            context.isOn || context.cluster.otherMembers.isEmpty ? 0 : store.host?.storedMessages ?? 0
        return .init(
            isOn: context.isOn, zone: context.zone, copied: copied, uncopied: uncopied + unshared, held: held)
    }

    func answerReportCalls() {
        let (cluster, records) = (context.cluster, context.store)
        cluster.answer(Self.countCall, to: Bool.self) { [weak self] in
            guard let self else { return CopyReport.Member?.none }
            // A take-over moves mail from the first count to the second. In this order, none is missed.
            let orphaned = holder.orphanedCopies
            var counts = $0 ? try await verify() : counts
            counts.orphaned = orphaned
            counts.doubtful = holder.copiesToHold + (store.host?.heldAfterTakeOver ?? 0)
            return counts
        }
        cluster.answer(CopyCall.queued) { ids, _ async throws(CallFailure) in
            let queued = try? await withTaskExecutorPreference(DiskExecutor.shared) {
                try QueueID.list(ids).filter {
                    try records.intactEnvelope($0).map { $0.offered == nil } ?? false
                }
            }
            guard let queued, records.isCertain else { throw CallFailure("its store has failed") }
            return queued.flatMap(\.octets)
        }
        cluster.answer(Self.tellCall) { list, caller async throws(CallFailure) in
            let value = UncopiedRecord(json: list).octets
            let change = QueueChange.copyRecord(key: RecordKind.uncopied.key(caller.id.octets), value: value)
            if let failure = await records.failure(committing: [change]) { throw CallFailure("\(failure)") }
            return []
        }
        cluster.answer(Self.lostCall, to: String.self) { [weak self] name in
            var lists: [UncopiedList] = []
            try records.records(UncopiedRecord.self, under: RecordKind.uncopied.key()) { key, record in
                var list = try? JSONDecoder().decode(UncopiedList.self, from: Data(record.json))
                list?.isGone = NodeID(octets: key).flatMap { self?.context.member($0) }?.isAlive != true
                if let list, list.node == name { lists.append(list) }
                return true
            }
            return [Self.lastBeforeLoss(lists)].compactMap { $0 }
        }
    }

    /// The list of a running replacement must not hide that of the lost node with the same name.
    static func lastBeforeLoss(_ lists: [UncopiedList]) -> UncopiedList? {
        let gone = lists.filter { $0.isGone == true }
        return (gone.isEmpty ? lists : gone).max { $0.at < $1.at }
    }

    /// A member that leaves would take the list with it.
    private var listKeepers: [NodeID] {
        let (living, now) = (context.cluster.livingOthers, context.uptime())
        let leaving = store.state.withLock { state in
            state.links.filter {
                $0.term.isHolderHandingOver
                    || state.drained.contains($0.holder) && !$0.term.takesCopies(at: now)
            }.map(\.holder)
        }
        return living.filter { !leaving.contains($0) }
    }

    /// So that the members can say what was lost with this node's disk.
    func tellOfUncopiedMail() async {
        let (revision, isActive, counts) = store.state.withLock { state in
            (
                state.bareRevision, state.isActive,
                state.links.filter { $0.hasCopies }.map { ($0.holder, $0.tally.all) }
            )
        }
        let (last, now, copies) = (
            told.withLock { $0 }, context.uptime(), Dictionary(counts, uniquingKeysWith: +)
        )
        guard isActive,
            revision != last.revision || copies != last.copies && last.at + Self.tellInterval <= now,
            case let keepers = Array(listKeepers.shuffled().prefix(Self.listKeepersMost)), !keepers.isEmpty
        else { return }
        // After a handover or a take-over, each list is long and soon out of date.
        if store.state.withLock({ $0.links.contains { $0.isCopyingBacklog(at: now) } }) {
            guard last.at + Self.tellInterval <= now else { return }
            told.withLock { $0.at = now }
        }
        let (ids, count) = store.state.withLock { state in
            let lacking =
                state.links.contains { $0.tally.unsure > 0 }
                ? state.entries.filter { !$0.value.isSure } : [:]
            let most = UncopiedList.messagesMost
            return (
                (Array(state.bare.prefix(most)) + lacking.keys.prefix(most)).prefix(most).sorted(),
                state.bare.count + lacking.count
            )
        }
        let messages = await withTaskExecutorPreference(DiskExecutor.shared) {
            ids.compactMap { try? context.store.envelope($0) }.map {
                UncopiedList.Message(
                    id: "\($0.id)", sender: "\($0.reversePath)".printable(limit: 120),
                    recipients: $0.recipients.count,
                    to: $0.recipients.prefix(2).map { "\($0.mailbox)".printable(limit: 80) })
            }
        }
        let list = UncopiedList(
            node: context.cluster.ownMember.name, at: Moment(context.clock()),
            count: count - ids.count + messages.count,
            messages: messages,
            copiesAt: Dictionary(copies.map { (context.name(of: $0), $1) }, uniquingKeysWith: +),
            holderIDs: Dictionary(copies.keys.map { (context.name(of: $0), "\($0)") }) { $1 })
        guard let octets = try? Array(JSONEncoder().encode(list)),
            await context.cluster.call(Self.tellCall, onEach: keepers, octets, timeout: CopyCall.timeout)
                .values
                .contains(.success([]))
        else { return }
        told.withLock { $0 = (revision, copies, now) }
    }

    /// The page asks again and again, so a comparison that was slow is not repeated at once.
    private func verify() async throws -> CopyReport.Member {
        let begun = ContinuousClock.now
        var last = verified.withLock { $0 }
        if last?.until ?? begun <= begun {
            let (doubled, cost) = (try await countDoubled(), .now - begun)
            last = (doubled, .now + (cost > Self.slowVerification ? min(cost * 200, .seconds(600)) : .zero))
            verified.withLock { [last] in $0 = last }
        }
        var counts = counts
        counts.doubled = last?.doubled
        return counts
    }

    /// Compares the ids with each holder again, and asks the other members whether they have queued any of them.
    private func countDoubled() async throws -> Int? {
        await recompare(within: Self.verifyPatience)
        let ids = try await withTaskExecutorPreference(DiskExecutor.shared) {
            var ids: [QueueID] = []
            try context.store.scan { envelope in
                if envelope.offered == nil { ids.append(envelope.id) }
                return true
            }
            return ids
        }
        var doubled: Set<QueueID> = []
        let end = ContinuousClock.now + Self.verifyPatience
        for page in ids.batches(of: 4 * CopyCall.idsPerPage) {
            guard .now < end else { return nil }
            let answers = await context.cluster.call(
                CopyCall.queued, onEach: context.cluster.livingOthers, page.flatMap(\.octets),
                timeout: .seconds(10))
            for answer in answers.values { doubled.formUnion(QueueID.list((try? answer.get()) ?? [])) }
        }
        // A message may have moved meanwhile.
        return doubled.count { (try? context.store.envelope($0)).map { $0.offered == nil } ?? false }
    }

    package func report(verifying: Bool) async -> CopyReport {
        let all = await context.cluster.askAll(
            Self.countCall, verifying, for: CopyReport.Member.self,
            timeout: verifying ? Self.verifyPatience * 3 : .seconds(2))
        return CopyReport(
            members: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 }, unanswered: all.unanswered
        )
    }

    package var operations: [AdminOperation] {
        releaseOperations + [
            Routes.copies.answer { await self.report(verifying: $0.parameter("verify") == "true") },
            Routes.lostMail.answer { [context] request in
                let name = try request.required("node")
                let all = await context.cluster.askAll(Self.lostCall, name, for: [UncopiedList].self)
                guard var list = Self.lastBeforeLoss(all.answers.flatMap(\.answer)) else {
                    throw AdminProblem(
                        .notFound, "no running member has a list of \(name.printable(limit: 100))",
                        advice: "check the name; otherwise nothing is known about its mail")
                }
                for member in context.cluster.members where member.isAlive {
                    let isReplacement = list.holderIDs?[member.name].map { $0 != "\(member.id)" } ?? false
                    if !isReplacement { list.copiesAt[member.name] = nil }
                }
                return list
            },
        ]
    }
}
