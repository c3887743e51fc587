package import AdminProtocol
import ClusterInterface
import ClusterSharing
import CustomerObjects
import HostSystem
import MailValues
import Services
import Synchronization
import Telemetry
import Timers

extension CustomerService {
    /// Of the records in one page of a listing.
    private static let pageOctets = 8 << 20
    /// After this time, the answer to a change has the warnings that were found so far.
    private static let aliasReviewTime = Duration.seconds(20)

    /// How often a patch is applied, if other changes of the object come between.
    private static let patchAttemptsMost = 100

    package var operations: [AdminOperation] {
        ObjectKind.allCases.flatMap(operations(for:)) + [
            Routes.objectKinds.answer { _ in ObjectKind.allCases.map(\.outline) },
            Routes.importObjects.answer { try await self.importObjects($0) },
            Routes.moveDomain.answer { request in
                let move = try await request.body(DomainMove.self, octetsMost: AdminAPI.objectRequestOctets)
                return try await self.change(move.change(of: request.required("name")), request)
            },
            Routes.objectChanges.answer { try await self.changes($0) },
            Routes.discardReplaced.answer { try await self.discardReplaced($0) },
            Routes.customerStatus.answer { _ in await self.status() },
        ]
    }

    private func operations(for kind: ObjectKind) -> [AdminOperation] {
        [
            kind.listing.answer { request in
                try await withTaskExecutorPreference(DiskExecutor.shared) { try self.page(of: kind, request) }
            },
            kind.reading.answer { [directory] request in
                let origin = try Self.origin(in: request) ?? .all
                if origin == .all, let order = try self.soleOrder(of: kind, request) { return order.body }
                let tenant = try request.caller.tenant(naming: request.parameter("tenant"))
                return try directory.record(
                    kind, named: request.required("name"), for: tenant, from: origin
                ).body(isForTenant: request.caller.tenant != nil)
            },
            kind.writing.answer { request in
                var body = try await request.body(ObjectBody.self, octetsMost: AdminAPI.objectRequestOctets)
                body.fields["name"] = .text(try request.required("name"))
                body.dropRepeatedProof()
                // For the other kinds, clients rely on a PUT that ignores `?tenant`.
                if kind == .mailing, let tenant = try Self.owner(in: request, body) {
                    body.fields["tenant"] = .text(tenant)
                }
                return try await self.put(ObjectChange(kind, body), request)
            },
            kind.patching.answer { try await self.patch(kind, $0) },
            kind.removing.answer { request in
                guard try self.soleOrder(of: kind, request) == nil else {
                    throw AdminProblem(
                        .refused, "this entry is an order", advice: "remove it with `chappe entry rm`")
                }
                var change = ObjectChange(kind, ObjectBody(["name": .text(try request.required("name"))]))
                change.body.fields["tenant"] = request.parameter("tenant").map(ObjectBody.Value.text)
                change.body.fields["version"] = try request.number("version", 0...Int.max).map {
                    .number(Int64($0))
                }
                (change.isRemoval, change.removesAll) = (
                    true, kind.hasParts && request.parameter("all") == "true"
                )
                return try await self.change(change, request)
            },
        ]
    }

    /// The tenant in the query or in the body, or else that of the caller.
    private static func owner(in request: any AdminRequest, _ body: ObjectBody) throws -> String? {
        let inBody = body.text("tenant")?.lowercased()
        guard inBody != nil || body.fields["tenant"] == nil else {
            throw AdminProblem(.badRequest, "`tenant` must be a string")
        }
        let inQuery = request.parameter("tenant")?.lowercased() ?? ""
        guard inQuery.isEmpty || inBody == nil || inBody == inQuery else {
            throw AdminProblem(
                .badRequest, "the query and the body name different tenants", advice: "name the tenant once")
        }
        return try request.caller.tenant(naming: inQuery.isEmpty ? inBody : inQuery)
    }

    private func put(_ change: ObjectChange, _ request: any AdminRequest) async throws -> ObjectBody {
        let object = try await self.change(change, request)
        // A warning can depend on the aliases of other tenants.
        guard change.kind == .domain, request.caller.tenant == nil else { return object }
        return await withAliasWarnings(object)
    }

    private func patch(_ kind: ObjectKind, _ request: any AdminRequest) async throws -> ObjectBody {
        let edits = try await request.body(ObjectPatch.self, octetsMost: AdminAPI.objectRequestOctets)
        let (name, tenant) = (try request.required("name"), try Self.owner(in: request, edits.values))
        let isByTenant = request.caller.tenant != nil
        var whole = try directory.change(
            applying: edits, to: kind, named: name, of: tenant, isByTenant: isByTenant)
        for _ in 1..<Self.patchAttemptsMost {
            do {
                return try await put(whole, request)
            } catch let problem as AdminProblem where problem.code == .refused {
                // After a refusal too, this node has waited for the writer's last change.
                let next = try directory.change(
                    applying: edits, to: kind, named: name, of: tenant, isByTenant: isByTenant)
                guard next.body.fields["version"] != whole.body.fields["version"] else { throw problem }
                whole = next
            }
        }
        return try await put(whole, request)
    }

    private func change(_ change: ObjectChange, _ request: any AdminRequest) async throws -> ObjectBody {
        let outcome = try await self.change([change], request, isBulk: false)[0]
        if let problem = outcome.problem { throw problem }
        return outcome.object ?? ObjectBody()
    }

    private func change(
        _ changes: [ObjectChange], _ request: any AdminRequest, isBulk: Bool
    ) async throws -> [ChangeOutcome] {
        let given = request.parameter("reason") ?? ""
        let reason = given.allSatisfy(\.isWhitespace) ? "none given" : try Reason.checked(given)
        let caller = request.caller
        // A change must not stop halfway because the client has gone.
        return await Task {
            await change(
                changes, by: ChangeAuthor(caller), token: caller.token, reason: reason, isBulk: isBulk)
        }.value
    }

    private func withAliasWarnings(_ domain: ObjectBody) async -> ObjectBody {
        let (name, review) = (Domain(domain.text("name") ?? ""), configured.withLock { $0.aliasWarnings })
        let found = await withTaskExecutorPreference(DiskExecutor.shared) {
            await Timeout.run(within: Self.aliasReviewTime) {
                // The timer starts only when the job first waits.
                await Task.yield()
                return await review(name)
            }
        }
        let warnings = [domain.text("warning")].compactMap { $0 } + found
        var answer = domain
        answer.fields["warning"] = warnings.isEmpty ? nil : .text(warnings.joined(separator: "; "))
        return answer
    }

    private func importObjects(_ request: any AdminRequest) async throws -> ObjectImport.Answer {
        let body = try await request.body(ObjectImport.self, octetsMost: AdminAPI.objectRequestOctets)
        let (objects, order) = (body.objects, body.changes)
        let outcomes = try await change(order.map(\.change), request, isBulk: true)
        let known = ObjectKind.allCases.map(\.rawValue).joined(separator: ", ")
        var problems: [AdminProblem?] = objects.map { _ in
            AdminProblem(.badRequest, "`kind` must be one of: \(known)")
        }
        for ((index, _), outcome) in zip(order, outcomes) { problems[index] = outcome.problem }
        var answer = ObjectImport.Answer()
        answer.refused = problems.enumerated().compactMap { index, problem in
            problem.map { .init(index: index, problem: $0) }
        }
        answer.accepted = objects.count - answer.refused.count
        return answer
    }

    private func page(of kind: ObjectKind, _ request: any AdminRequest) throws -> ObjectPage {
        let (caller, withSecrets) = (request.caller, request.parameter("secrets") == "true")
        if withSecrets {
            guard caller.role == .administrator, caller.tenant == nil else {
                throw AdminProblem(.forbidden, "only the provider's administrators can export secrets")
            }
            try request.requireRightToRead()
        }
        let limit = try request.number("limit", 1...AdminAPI.pageLimitLongest) ?? AdminAPI.pageLimitDefault
        let (cursor, match) = (
            request.parameter("cursor") ?? "", request.parameter("match")?.lowercased() ?? ""
        )
        var all = try records(of: kind, request).map(ListedObject.record)
        if request.parameter("replaced") != "true", try Self.origin(in: request) == .all {
            all += try orders(of: kind, request).map(ListedObject.order)
        }
        let rest = all.filter { match.isEmpty || $0.name.contains(match) }.map {
            (cursor: $0.cursor, item: $0)
        }
        .filter { $0.cursor > cursor }.sorted { $0.cursor < $1.cursor }
        var (page, octets) = (ObjectPage(), 0)
        for (_, item) in rest.prefix(limit) where octets < Self.pageOctets {
            switch item {
            case .order(let order): page.items.append(order.body)
            case .record(let record):
                page.items.append(record.body(withSecrets: withSecrets, isForTenant: caller.tenant != nil))
                octets += record.octets.count
            }
        }
        if page.items.count < rest.count { page.next = rest[page.items.count - 1].cursor }
        return page
    }

    private func records(of kind: ObjectKind, _ request: any AdminRequest) throws -> [ObjectRecord] {
        let tenant = try request.caller.tenant(naming: request.parameter("tenant"))
        guard request.parameter("replaced") == "true" else {
            return directory.records(of: kind, for: tenant, from: try Self.origin(in: request) ?? .stored)
        }
        guard request.caller.tenant == nil else {
            throw AdminProblem(.forbidden, "only the provider can list replaced objects")
        }
        return log.stored.replaced.values.filter { $0.kind == kind && tenant ?? $0.tenant == $0.tenant }
    }

    /// The entries of `chappe allow` and `chappe block`. They belong to the provider.
    private func orders(of kind: ObjectKind, _ request: any AdminRequest) throws -> [OrderedEntry] {
        guard kind == .entry, try request.caller.tenant(naming: request.parameter("tenant")) == nil else {
            return []
        }
        return context.cluster.entries(in: .senderEntries)
    }

    /// The order that the request names, unless an object has that name too.
    private func soleOrder(of kind: ObjectKind, _ request: any AdminRequest) throws -> OrderedEntry? {
        guard kind == .entry,
            let name = try? kind.name(from: request.required("name")), directory.record(kind, name) == nil
        else { return nil }
        return try orders(of: kind, request).first { $0.text == name }
    }

    private static func origin(in request: any AdminRequest) throws -> OriginChoice? {
        guard let text = request.parameter("origin"), !text.isEmpty else { return nil }
        guard let origin = OriginChoice(rawValue: text) else {
            throw AdminProblem(.badRequest, "`origin` must be stored, file or all")
        }
        return origin
    }

    private func discardReplaced(_ request: any AdminRequest) async throws -> DiscardedObjects {
        let reason = try Reason.checked(request.parameter("reason") ?? "")
        let count = try await log.inTurn { store in
            let count = store.replaced.count
            try await store.discardReplaced()
            return count
        }
        var event = Event(.admin, at: context.clock())
        event.add("action", "discard-replaced")
        event.add("by", request.caller.recordName)
        event.add("reason", reason)
        context.events.write(event.encoded())
        return DiscardedObjects(count: count)
    }

    private func changes(_ request: any AdminRequest) async throws -> ChangeList {
        let limit = try request.number("limit", 1...1000) ?? AdminAPI.pageLimitDefault
        let before = try request.number("before", 1...Int.max).map(UInt64.init)
        let (store, tenant) = (log.stored, request.caller.tenant)
        return await withTaskExecutorPreference(DiskExecutor.shared) {
            var (list, number) = (ChangeList(), min(before ?? .max, store.state.head.number + 1))
            while list.changes.count < limit, number > store.state.first, let entry = store.entry(number - 1)
            {
                number -= 1
                let records = entry.listed.filter { tenant?.name ?? $0.tenant == $0.tenant }
                guard !records.isEmpty, entry.at >= tenant?.since.timestamp ?? entry.at else { continue }
                list.changes.append(
                    .init(
                        number: number, at: Moment(entry.at), by: entry.by, reason: entry.reason,
                        objects: records.prefix(LogEntry.objectsDescribed).map(\.summary),
                        count: records.count,
                        fields: entry.fieldChanges.filter { tenant == nil || $0.tenant == tenant?.name }))
            }
            if list.changes.count == limit { list.next = number }
            return list
        }
    }

    private func status() async -> CustomerStatus {
        let (members, delegation) = (context.cluster.members, log.delegation)
        func name(_ id: NodeID) -> String { members.first { $0.id == id }?.name ?? "\(id) (no member)" }
        let all = await context.cluster.askAll("customers/head", true, for: UInt64.self, timeout: .seconds(2))
        var status = CustomerStatus()
        status.writer = log.writer.map(name)
        status.delegates = log.delegates.map(\.name).sorted { $0 == status.writer && $1 != status.writer }
        status.allMembers = delegation?.coversAllMembers
        (status.kinds, status.until, status.unanswered) = (
            delegation?.kinds, delegation?.until, all.unanswered
        )
        for kind in ObjectKind.allCases {
            status.counts[kind.outline.path] = directory.stored.count(of: kind)
        }
        for (member, number) in all.answers { status.members[member] = number }
        // Only the member that tries to begin knows why it cannot.
        let id = livingWriter != nil || log.isWriterUnlinked ? log.writer : log.candidate
        if let member = members.first(where: { $0.id == id }), all.unanswered[member.name] == nil {
            status.obstacle = try? await context.cluster.ask(
                member, Self.writerCall, true, timeout: .seconds(2))
        } else if delegation != nil {
            status.obstacle = "the writer does not answer"
        }
        return status
    }
}
