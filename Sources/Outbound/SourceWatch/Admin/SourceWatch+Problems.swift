package import AdminProtocol
import BlockLists
import MailValues
import SourceAddresses
import Synchronization

extension SourceWatch {
    /// What `chappe status` and `chappe doctor` report.
    package var problems: [NodeStatus.Problem] {
        let (lists, problems) = state.withLock {
            ($0.settings.lists, $0.poolProblems + $0.addressProblems + $0.limitProblems)
        }
        let failing = lists.compactMap { list in
            lastRound(in: list)?.record.problem.map { (name: list.name, why: $0) }
        }
        return problems
            + Dictionary(grouping: failing, by: \.why).sorted { $0.key < $1.key }.map { why, lists in
                NodeStatus.Problem(
                    .degraded, "source addresses are not watched in \(brief(lists.map(\.name))): \(why)",
                    advice:
                        "`chappe ip check ADDRESS` shows the list's answer; see runbooks/source-addresses.md")
            }
    }
}

extension SourceWatch.State {
    fileprivate var limitProblems: [NodeStatus.Problem] {
        guard let shortage = settings.domainShortage else { return [] }
        return [
            .init(
                .degraded, "`outbound` names \(shortage)", advice: "raise `outbound.watch.domain-limit`",
                isAdvisory: true)
        ]
    }

    fileprivate var poolProblems: [NodeStatus.Problem] {
        let advice =
            "see `chappe ip ls`; add an address to the pool, or run `chappe ip resume ADDRESS --force`"
        let exhausted = exhaustedPools(for: nil)
        var problems = exhausted.map { name in
            guard !isServedElsewhere(name, for: nil) else {
                return NodeStatus.Problem(
                    .degraded,
                    "pool \(name) has no clean address on this node, so other members send its mail",
                    advice: "see `chappe ip ls`")
            }
            let pool = own.pools[name] ?? SourcePools.Pool()
            let sends =
                pool.fallback == .leastBad
                && pool.weights.keys.contains { conditions[$0]?.isSuspended == false }
            let hasCleanV6 = pool.weights.keys.contains { conditions[$0]?.isUsable(for: nil) != false }
            let waits = hasCleanV6 ? "its mail to hosts without IPv6 waits" : "its mail waits"
            return NodeStatus.Problem(
                .critical,
                "pool \(name) has no clean \(hasCleanV6 ? "IPv4" : "source") address on this node, so "
                    + (sends ? "it sends from the least bad" : waits),
                advice: pool.weights.keys.allSatisfy(missing.contains)
                    ? "add its addresses to an interface of this host, or correct `node`" : advice)
        }
        let providers = Set(conditions.values.flatMap { $0.refusedBy.union($0.suspendedFor) })
        let closed = providers.filter { provider in
            exhaustedPools(for: provider).contains {
                !exhausted.contains($0) && !isServedElsewhere($0, for: provider)
            }
        }.sorted()
        if !closed.isEmpty {
            problems.append(
                .init(
                    .degraded, "a pool has no clean source address on this node for \(brief(closed))",
                    advice: advice))
        }
        for name in own.pools.filter(\.value.weights.isEmpty).keys.sorted()
        where !isServedElsewhere(name, for: nil) {
            let isAway = settings.pools[name]?.weights.keys.contains(where: settings.isAway) == true
            problems.append(
                .init(
                    .degraded,
                    "pool \(name) has no source address on this node and no clean one on a working member, so its mail waits here",
                    advice: isAway
                        ? "its floating address returns by itself once this node is not drained and reaches the other members"
                        : "`chappe ip ls` names the nodes of its addresses; start, undrain, upgrade or join one, or add an address"
                ).alerting(.sourceAddress, about: ["pool \(name)"]))
        }
        return problems
    }

    private func isServedElsewhere(_ pool: String, for provider: String?) -> Bool {
        let offered = members.pools[pool, default: [:]].values.flatMap(\.weights.keys)
        let hasV4 = settings.pools[pool]?.weights.keys.contains(where: \.isV4) == true
        return offered.contains { $0.isV4 == hasV4 && conditions[$0]?.isUsable(for: provider) != false }
    }

    fileprivate var addressProblems: [NodeStatus.Problem] {
        func problem(
            _ severity: NodeStatus.Health, _ what: String, _ advice: String,
            where applies: (IPAddress, SourceCondition) -> Bool
        ) -> NodeStatus.Problem? {
            let names = Array(conditions.filter(applies).keys).inOrder.map(\.description)
            return names.isEmpty ? nil : .init(severity, "\(what): \(brief(names))", advice: advice)
        }
        let show = "see `chappe ip show ADDRESS`"
        let domains = NodeStatus.Problem(
            .degraded, "sending domains on a block list: \(brief(listedDomains.sorted()))",
            advice: "see `chappe ip ls`")
        let most = ListingRecord.domainRecordsMost
        let records = NodeStatus.Problem(
            .degraded,
            "the watch remembers \(domainRecordCount) listings of domains, and reports no new ones beyond \(most)",
            advice: "remove domains that no longer send from `outbound.watch.domains` and from the pools",
            isAdvisory: true)
        return [
            problem(.degraded, "source addresses on a block list", show) { $1.listedPoints > 0 },
            problem(
                .degraded, "source addresses that this host does not have",
                "add them to an interface, or correct `node`; behind NAT, set `local` to the private address"
            ) {
                address, _ in missing.contains(address)
            },
            problem(.ok, "suspended source addresses", show) { $1.isSuspended && !missing.contains($0) },
            problem(.ok, "source addresses that a provider blocks", show) { !$1.refusedBy.isEmpty },
            listedDomains.isEmpty ? nil : domains,
            10 * domainRecordCount > 9 * most ? records : nil,
        ].compactMap { $0 }
    }
}

/// The first few names, and how many more there are.
private func brief(_ names: [String]) -> String {
    names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
}
