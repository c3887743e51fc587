import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import ReplicatedFacts
import Synchronization

extension ListClient {
    /// 192.0.2.1, which is reserved for documentation.
    private static let unusedHost = IPAddress.v4(0xC000_0201)

    /// Exchanges test results and query counts with the cluster. Call it about once a second.
    ///
    /// - Returns: Whether this node must now `test` the list and `record` the result.
    package func synchronize() -> Bool {
        guard let cluster else { return false }
        let (now, own) = (clock(), cluster.ownMember.id)
        synchronizeQueries(with: cluster, own: own, now: now)
        let results = cluster.values(key: tableKey, in: .listHealth).compactMap { TestResult($0) }
        let tester = cluster.member(responsibleFor: "list \(list.name)").id
        return state.withLock {
            $0.tests.update(results, tester: tester, own: own, interval: settings.testInterval, now: now)
        }
    }

    private func synchronizeQueries(with cluster: any ClusterAccess, own: NodeID, now: Timestamp) {
        let values = cluster.values(key: tableKey, in: .listQueries)
        guard let value = state.withLock({ $0.queries.update(values, own: own, now: now) }) else { return }
        cluster.publish(value, key: tableKey, in: .listQueries, lifetime: QueryCount.day)
    }

    /// Queries the control entries. Returns nil if the list is healthy.
    package func test() async -> ListFault? {
        do throws(ListFault) {
            let (listed, unlisted) = list.controls
            if try await control(listed).isEmpty { return .empty(listed) }
            if try await !control(unlisted).isEmpty { return .listsEverybody }
            try await checkCanary()
            for host in settings.knownGood where list.covers(.host(host)) {
                // A host that only receives mail may well be in a range of end users.
                let listings = try await control(.host(host)).filter { $0.listClass != .dynamic }
                if listings.contains(where: { $0.weight > 0 }) { return .listsGoodHost(host) }
            }
            guard list.kind == .hosts, list.answers.contains(where: { $0.listing.weight < 0 }) else {
                return nil
            }
            return try await control(.host(Self.unusedHost)).contains { $0.weight < 0 }
                ? .listsEverybody : nil
        } catch {
            return error
        }
    }

    package func record(test fault: ListFault?) {
        // Overload says nothing about the list, so its state stays.
        let fault =
            fault == .overloaded ? state.withLock { $0.tests.current.map(\.fault) ?? .noAnswer } : fault
        let result = TestResult(fault: fault, at: clock(), by: cluster?.ownMember.id)
        let lifetime = settings.testInterval * 2 + TestSchedule.retryInterval
        cluster?.publish(result.octets, key: tableKey, in: .listHealth, lifetime: lifetime)
        state.withLock { $0.tests.finish(result) }
    }

    package var row: ListRow {
        var row = ListRow(list)
        let fault = fault
        let (test, queries, hits) = state.withLock { ($0.tests.current, $0.queries.total, $0.hitCount) }
        row.state =
            switch fault {
            case nil: .healthy
            case ListFault.untested: .untested
            case ListFault.nearLimit, ListFault.overLimit: .limited
            default: .failing
            }
        row.problem = fault?.description
        row.updatedAt = test.map { Moment($0.at) }
        row.member = cluster?.members.first { $0.id == test?.by }?.name
        (row.queriesToday, row.hits) = (queries, hits)
        return row
    }
}
