package import AdminProtocol
import BlockLists
import ClusterInterface
import DNSRecords
import MailValues
import SMTPProtocol
import Services
import SourceAddresses
import Synchronization
import Timers

extension SourceWatch {
    package var operations: [AdminOperation] {
        [
            Routes.sources.answer { _ in self.overview },
            Routes.checkSource.answer { request in
                guard let address = request.parameter("address").flatMap({ IPAddress($0) }) else {
                    throw AdminProblem(.badRequest, "expected an IP address")
                }
                return await self.check(address)
            },
        ]
    }

    var overview: SourceOverview {
        let knowledge = refresh(sharingCounts: true)
        let settings = state.withLock { $0.settings }
        let names = Dictionary(context.cluster.members.map { ($0.id, $0.name) }) { first, _ in first }
        let domains = settings.domains.compactMap { ListSubject(domain: $0.name) }
        return SourceOverview(
            addresses: Array(settings.addresses.keys).inOrder.map {
                knowledge.row(of: $0, settings, names: names)
            },
            domains: domains.flatMap(knowledge.rows),
            lists: settings.lists.map { list in
                let round = lastRound(in: list)
                return SourceOverview.List(
                    name: list.name, member: round.flatMap { names[$0.by] },
                    checkedAt: round.map { Moment($0.record.at) },
                    problem: round?.record.problem)
            })
    }

    /// Looks the address up on this node, and asks the members that watch the lists to do the same.
    func check(_ address: IPAddress) async -> SourceCheck {
        let (clients, configured) = state.withLock { state in
            (
                state.watchers.values.map(\.client).filter { $0.list.covers(.host(address)) },
                state.settings.addresses[address]
            )
        }
        if configured != nil {
            publish(.checkRequest(at: context.clock()), about: address, lifetime: .seconds(60))
            changes.request()
        }
        async let name = checkName(
            of: address, helloName: configured?.source.helloName ?? configured?.node?.name)
        let lines = await withTaskGroup(of: SourceCheck.Line.self) { group in
            for client in clients { group.addTask { await Self.check(address, in: client) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        return await SourceCheck(
            address: address.description, lines: lines.sorted { $0.check < $1.check } + [name])
    }

    private static func check(_ address: IPAddress, in client: ListClient) async -> SourceCheck.Line {
        let name = client.list.name
        switch await client.answers(for: [.host(address)]) {
        case .failure(let fault):
            return .init(check: name, result: .unknown, detail: "the list is not used: \(fault)")
        case .success(let answers):
            guard let entry = answers[.host(address)] ?? nil else {
                return .init(check: name, result: .ok, detail: "not listed")
            }
            return .init(check: name, result: .problem, detail: "listed: \(entry.text)")
        }
    }

    /// Large providers refuse a client whose reverse name does not lead back to it.
    private func checkName(of address: IPAddress, helloName: String?) async -> SourceCheck.Line {
        func line(_ result: SourceCheck.Line.Result, _ detail: String) -> SourceCheck.Line {
            SourceCheck.Line(check: "reverse DNS", result: result, detail: detail)
        }
        guard !address.isPrivate else {
            return line(.problem, "this is a private address; check the public one that NAT translates it to")
        }
        let resolver = resolver
        do throws(DNSError) {
            let names = try await resolver.names(of: address).values
            guard let name = names.first(where: { $0 == helloName }) ?? names.first else {
                return line(.problem, "there is no PTR record")
            }
            let back = try await address.isV4 ? resolver.addressesV4(name) : resolver.addressesV6(name)
            guard back.values.contains(address) else {
                return line(.problem, "\(name) does not lead back to the address")
            }
            if let helloName, helloName != name {
                return line(.problem, "\(name) is not the EHLO name \(helloName)")
            }
            return line(.ok, name)
        } catch {
            if case .noSuchName = error {
                return line(.problem, "there is no PTR record, or its name does not exist")
            }
            return line(.unknown, "\(error)")
        }
    }
}

extension SourceKnowledge {
    func rows(of subject: ListSubject) -> [ListingRow] {
        listings[subject, default: []].map { each in
            let record = each.record
            return ListingRow(
                subject: subject.description, list: each.list.name, since: Moment(record.since),
                until: record.isListed ? nil : Moment(record.changedAt), isDropped: record.isDropped,
                count: record.count, text: record.text, removal: each.list.removal)
        }
    }

    fileprivate func row(
        of address: IPAddress, _ settings: SourceSettings, names: [NodeID: String]
    ) -> SourceRow {
        let (configured, condition) = (settings.addresses[address], condition(of: address, settings))
        let missingOn = sent(from: address).filter(\.sent.isMissing).compactMap { names[$0.origin] }
        let isMissing = !missingOn.isEmpty && (configured?.node != nil || missingOn.count == names.count)
        return SourceRow(
            address: address.description, node: settings.shownNode(of: address)?.name,
            helloName: configured?.source.helloName,
            via: configured?.source.proxy?.description, local: configured?.source.local?.description,
            pools: settings.pools.compactMapValues { $0.weights[address] },
            state: isMissing ? .missing : SourceRow.State(condition), percent: condition.percent,
            notFor: condition.suspendedFor.union(condition.isForced ? [] : condition.refusedBy).sorted(),
            missingOn: missingOn.sorted(), listings: rows(of: .host(address)),
            refusals: refusals(of: address).sorted { $0.refusal.since > $1.refusal.since }.map {
                origin, refusal in
                SourceRow.Refusal(
                    provider: refusal.provider, reply: refusal.reply, since: Moment(refusal.since),
                    until: Moment(refusal.until), member: names[origin])
            },
            orders: orders[address, default: []].map { _, entry in
                SourceRow.Order(
                    text: entry.text, reason: entry.reason, by: entry.by, since: Moment(entry.addedAt),
                    until: entry.expires.map { Moment($0) })
            }, sent: days(of: address))
    }

    private func days(of address: IPAddress) -> [SourceRow.Day] {
        let (today, all) = (UseRecord.SentMail.day(of: now), sent(from: address).map(\.sent))
        return (0..<UseRecord.SentMail.daysKept).compactMap { age -> SourceRow.Day? in
            var sum = SourceReport.Counts()
            for sent in all where sent.days.indices.contains(sent.newestDay - today + age) {
                sum.add(sent.days[sent.newestDay - today + age])
            }
            guard age == 0 || sum != SourceReport.Counts() else { return nil }
            let date = Timestamp(seconds: Int64(today - age) * 86_400).rfc3339.prefix(10)
            return SourceRow.Day(date: String(date), recipients: sum)
        }
    }
}

extension Routes {
    package static let sources = Get<SourceOverview>("sources", role: .view, "List the source addresses.")
    package static let checkSource = Get<SourceCheck>("sources/check?address", "Check a source address.")
}
