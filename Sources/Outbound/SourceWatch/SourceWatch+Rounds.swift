import BlockLists
import ClusterInterface
import DNSRecords
import MailValues
import Services
import Synchronization
import Timers

/// The lookups. One member watches each list for all.
extension SourceWatch {
    /// How long the others wait for a good result from the responsible member, which may lack the list or DNS.
    static let takeoverDelay = Duration.seconds(10)

    struct Watcher {
        /// It has no cluster and no known good addresses: the filter's test would distrust a list that contains ours.
        let client: ListClient
        var watch = ListWatch()
        var waitingSince: Timestamp?

        init(_ list: DNSList, _ resolver: any DNSResolver, clock: @escaping @Sendable () -> Timestamp) {
            client = ListClient(list, settings: .init(), resolver: resolver, cluster: nil, clock: clock)
        }
    }

    struct Round: Sendable {
        let client: ListClient
        let subjects: [ListSubject]
    }

    func dueRounds(_ knowledge: SourceKnowledge) -> [Round] {
        state.withLock { state in
            let (settings, before) = (state.settings, state.triggers)
            state.triggers = Dictionary(
                uniqueKeysWithValues: knowledge.uses.keys.map { ($0, knowledge.triggers(for: $0)) })
            let urgent = state.triggers.filter { !$1.isSubset(of: before[$0] ?? []) }.keys
            return settings.lists.compactMap { list in
                guard var watcher = state.watchers[list.name] else { return nil }
                defer { state.watchers[list.name] = watcher }
                guard isWatching(list, &watcher.waitingSince, now: knowledge.now) else {
                    watcher.watch.standBy()
                    return nil
                }
                for address in urgent { watcher.watch.checkSoon(.host(address)) }
                return watcher.watch.begin(of: settings.subjects(of: list), settings, now: knowledge.now).map
                {
                    Round(client: watcher.client, subjects: $0)
                }
            }
        }
    }

    func perform(_ round: Round) async {
        let result = await round.client.answers(for: round.subjects)
        // A node that stops must not report its cancelled queries as a fault of the list.
        guard !Task.isCancelled else { return }
        let (list, knowledge) = (round.client.list, refresh())
        func record(_ subject: ListSubject) -> ListingRecord? {
            knowledge.records[ListingRecord.key(subject, in: list)]
        }
        state.withLock { state in
            guard var watcher = state.watchers[list.name], watcher.client === round.client else { return }
            let (settings, now, problemBefore) = (state.settings, knowledge.now, watcher.watch.problem)
            let subjects = settings.subjects(of: list)
            let listed = Set(subjects.filter { record($0)?.isListed == true })
            let hostCount = subjects.count(where: \.isHost)
            let own = context.cluster.ownMember.id
            let worksElsewhere = rounds(in: list).contains { $0.by != own && $0.record.problem == nil }
            for change in watcher.watch.finish(
                result, listed: listed, hostCount: hostCount, settings, now: now)
            {
                switch change {
                case .listed(let subject, let entry):
                    if !subject.isHost, record(subject) == nil {
                        guard state.domainRecordCount < ListingRecord.domainRecordsMost else { continue }
                        state.domainRecordCount += 1
                    }
                    publish(
                        .init(points: entry.points, text: entry.text, at: now, after: record(subject)),
                        subject, list)
                case .cleared(let subject):
                    publish(record(subject)?.ended(at: now, isDropped: false), subject, list)
                case .dropped(let subject):
                    guard !worksElsewhere else { continue }
                    publish(record(subject)?.ended(at: now, isDropped: true), subject, list)
                }
            }
            state.watchers[list.name] = watcher
            context.cluster.publish(
                RoundRecord(at: now, problem: watcher.watch.problem).octets, key: RoundRecord.key(list),
                in: .sourceListings, lifetime: settings.interval * 2 + ListWatch.retryInterval)
            if watcher.watch.problem != problemBefore {
                announce(list, problem: watcher.watch.problem, now: now)
            }
        }
        refresh()
        changes.request()
    }

    /// The last round of the responsible member, or else the newest of any member. One without a problem comes first.
    func lastRound(in list: DNSList) -> (by: NodeID, record: RoundRecord)? {
        let (all, responsible) = (rounds(in: list), responsible(for: list))
        let healthy = all.filter { $0.record.problem == nil }
        let rounds = healthy.isEmpty ? all : healthy
        return rounds.first { $0.by == responsible } ?? rounds.max { $0.record.at < $1.record.at }
    }

    private func rounds(in list: DNSList) -> [(by: NodeID, record: RoundRecord)] {
        context.cluster.values(key: RoundRecord.key(list), in: .sourceListings).compactMap { value in
            RoundRecord(value.octets).map { (by: value.origin, record: $0) }
        }
    }

    private func responsible(for list: DNSList) -> NodeID {
        context.cluster.member(responsibleFor: "watch \(list.name)").id
    }

    private func isWatching(_ list: DNSList, _ waitingSince: inout Timestamp?, now: Timestamp) -> Bool {
        let responsible = responsible(for: list)
        guard responsible != context.cluster.ownMember.id else { return true }
        let works = rounds(in: list).contains { $0.by == responsible && $0.record.problem == nil }
        waitingSince = works ? nil : min(waitingSince ?? now, now)
        return waitingSince.map { now - $0 >= Self.takeoverDelay } ?? false
    }

    private func publish(_ record: ListingRecord?, _ subject: ListSubject, _ list: DNSList) {
        guard let record else { return }
        context.cluster.publish(
            record.octets, key: ListingRecord.key(subject, in: list), in: .sourceListings,
            lifetime: ListingRecord.lifetime)
    }
}
