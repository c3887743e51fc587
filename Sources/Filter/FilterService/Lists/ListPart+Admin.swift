package import AdminProtocol
package import BlockLists
import ClusterInterface
import FilterValues
import MessageAnalysis
import NodeConfiguration
import Timers

extension ListPart {
    /// Lists with the same fault share one line: if DNS is down, all fail.
    package var problems: [NodeStatus.Problem] {
        let plan = plan
        let dns = Dictionary(grouping: plan.clients, by: \.fault).compactMap { fault, clients in
            fault.map { Self.problem($0, of: clients.map(\.list)) }
        }
        let local = plan.replicas.map(\.row).compactMap { row in
            row.problem.map {
                NodeStatus.Problem(
                    .degraded, "local list \(row.name): \($0)",
                    advice: row.entries == nil
                        ? (row.source.hasPrefix("https:")
                            ? "check the list's `url`, and `chappe status` on the other members"
                            : "put a valid file on one member")
                        : "the previous entries stay in use until this is fixed")
            }
        }
        return dns.sorted { $0.what < $1.what } + local
    }

    private static func problem(_ fault: ListFault, of lists: [DNSList]) -> NodeStatus.Problem {
        let names =
            (lists.count == 1 ? "DNS list " : "DNS lists ") + lists.map(\.name).joined(separator: ", ")
        let what = "\(names)\(fault == .nearLimit ? "" : " not counted"): \(fault)"
        if fault == .untested { return NodeStatus.Problem(.ok, what) }
        return NodeStatus.Problem(
            .degraded, what,
            advice:
                "see `chappe lists ls -o wide` and runbooks/filter-lists.md, or turn the list off in `filter.lists`"
        )
    }

    package var operations: [AdminOperation] {
        [
            Routes.lists.answer { _ in ListOverview(self.rows) },
            Routes.checkLists.answer { request in
                guard let subject = request.parameter("subject").flatMap({ ListSubject($0) }) else {
                    throw AdminProblem(
                        .badRequest, "expected an IP address, a domain, a URL, a mail address or a SHA-256")
                }
                return ListOverview(await self.check(subject))
            },
        ]
    }

    private var rows: [ListRow] {
        let plan = plan
        let used = plan.clients.map(\.row) + plan.replicas.map(\.row)
        let all = plan.settings.dns.map { ListRow($0) } + plan.settings.local.map { ListRow($0) }
        return (used + all.filter { row in !used.contains { $0.name == row.name } }).map { row in
            var row = row
            if row.state == .off || plan.settings.mode == .watch {
                row.mode = row.state == .off ? "off" : "watch"
            }
            return row
        }
    }

    /// What the filter would ask the list if a message had this subject. A list's test entry is asked as it is.
    private static func asked(about subject: ListSubject, in list: DNSList) -> [ListSubject] {
        switch subject {
        case .host(let host): return [subject, .linkAddress(host)].filter(list.covers)
        case .domain(let name):
            let domain = ListSubject.domain(HostName(name).registrableDomain)
            let isAskedWhole = domain != subject && (list.hasHostNames || list.testListed == subject)
            return (isAskedWhole ? [subject, domain] : [domain]).filter(list.covers)
        case .address, .file, .linkAddress, .url: return [subject].filter(list.covers)
        }
    }

    private func check(_ subject: ListSubject) async -> [ListRow] {
        let plan = plan
        let dns = await Timeout.map(
            plan.clients.filter { !Self.asked(about: subject, in: $0.list).isEmpty },
            within: plan.settings.timeout
        ) { client in
            var row = client.row
            guard client.obstacle() == nil else { return row }
            do {
                var hits: [ListHit] = []
                for asked in Self.asked(about: subject, in: client.list) where hits.isEmpty {
                    hits = try await client.hits(for: asked)
                }
                row.matches = hits.map(ListRow.Match.init)
            } catch {
                row.problem = "\(error)"
            }
            return row
        }
        return dns
            + plan.replicas.map { replica in
                var row = replica.row
                if replica.hasContent {
                    row.matches = replica.hit(for: subject).map { [ListRow.Match($0)] } ?? []
                }
                return row
            }
    }
}

extension Routes {
    package static let lists = Get<ListOverview>("lists", "Show the state of the block lists.")
    package static let checkLists = Get<ListOverview>("lists/check?subject", "Ask all block lists.")
}
