import AdminProtocol
import AdminServer
import ClusterInterface
import ClusterNode
import ClusterSharing
import ClusterViews
import Delivery
import FilterService
import FilterValues
import HostSystem
import Intake
import MailValues
import NodeConfiguration
import Pacing
import Quarantine
import QueueCopies
import QueueEngine
import QueueStorage
import SMTPProtocol
import SMTPTransport
import Services
import Synchronization
import Telemetry
import Timers
import WebConsole

/// The web page, and the operations over all members that it needs.
extension RelayNode {
    /// What a reload changes in the running page.
    struct Page: Sendable {
        let console: WebConsole
        let tls: TLSServerContextStore?
    }

    struct MessageChange: Codable, Sendable {
        var id: String?
        var action: QueueAction?
        var reason: String
        /// The user's login, or else the recorded name.
        var by: String?
        /// If set, only a message of this tenant is changed.
        var tenant: String?
        /// See `Caller.Tenant.since`.
        var since: Moment?
    }

    /// A `MessageChange` between members, with one more field that is no part of the API.
    struct ChangeCall: Codable, Sendable {
        private enum CodingKeys: CodingKey { case readsHolders }

        var change: MessageChange
        /// The caller can read `ChangeResult.holdersBehind`.
        var readsHolders = true

        init(_ change: MessageChange) { self.change = change }

        init(from decoder: any Decoder) throws {
            change = try MessageChange(from: decoder)
            readsHolders = try decoder.container(keyedBy: CodingKeys.self).contains(.readsHolders)
        }

        func encode(to encoder: any Encoder) throws {
            try change.encode(to: encoder)
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(true, forKey: .readsHolders)
        }
    }

    /// A member's answer to a change. Release 0.3.0 knows only a flag, so a warning is sent as a list in its place.
    struct ChangeResult: Codable, Sendable, Equatable {
        var isChanged: Bool
        var holdersBehind: [String]?

        init(isChanged: Bool, holdersBehind: [String]? = nil) {
            (self.isChanged, self.holdersBehind) = (isChanged, holdersBehind)
        }

        init(from decoder: any Decoder) throws {
            holdersBehind = try? [String](from: decoder)
            isChanged = try holdersBehind != nil || Bool(from: decoder)
        }

        func encode(to encoder: any Encoder) throws {
            guard isChanged, let holdersBehind else { return try isChanged.encode(to: encoder) }
            try holdersBehind.encode(to: encoder)
        }
    }

    struct QueueRequest: Codable, Sendable {
        var filter: QueueFilter
        var tenant: String?
        var cursor: String?
        /// When the tenant was added.
        var since: Moment?
    }

    struct QueuedMessages: Codable, Sendable {
        var schema = AdminAPI.schema
        /// Oldest first. An entry has its first recipients only.
        var entries: [QueueEntry] = []
        /// The member that has each entry, by its id.
        var nodes: [String: String] = [:]
        var next: String?
        var unanswered: [String: String] = [:]
    }

    struct Destinations: Codable, Sendable {
        var schema = AdminAPI.schema
        var members: [String: PaceOverview]
        var warmUpPlan: [Int]
        var warmUpAddresses: [String]
        var unanswered: [String: String]
    }

    struct Changed: Codable, Sendable {
        var schema = AdminAPI.schema
        var changed: Int
        var unanswered: [String: String]
        /// The members that have a copy, and have not stored the change.
        var holdersBehind: [String]?
    }

    private static let (queueCall, queueRowsMost) = ("views/queued", 50)
    private static let (changeCall, destinationsCall) = ("views/change", "views/destinations")

    func views(_ context: ServiceContext) -> ClusterViews {
        let (store, dispatcher, metrics, filter) = (store, dispatcher, metrics, filter)
        return ClusterViews(
            context, refusals: events, ledger: { try store.ledger(before: $0, $1) },
            census: { dispatcher.census(ageBounds: $0) }, held: { dispatcher.heldForReview(limit: $0) },
            counts: {
                let commands = NodeMetrics.RefusalStage.allCases.map {
                    metrics.refusals[$0].value + metrics.temporaryRefusals[$0].value
                }
                let sessions = NodeMetrics.SessionRefusal.allCases.map { metrics.sessionsRefused[$0].value }
                let counters = dispatcher.status.counters
                return [
                    Int(metrics.messagesAccepted.value), Int((commands + sessions).reduce(0, +)),
                    counters.delivered, counters.deferred, Int(metrics.messagesOutgoing.value),
                    filter.unwantedMessages.spam, filter.unwantedMessages.viruses,
                ]
            }, monotonicClock: Self.monotonicClock)
    }

    var viewOperations: [AdminOperation] {
        QueueAction.allCases.map { messageOperation($0) } + [
            Get<QueuedMessages>(
                "overview/queued?sender&recipient&domain&state&reply&mailing&tenant&cursor", role: .view,
                isForTenants: true,
                "List the queued mail of all members."
            ).answer { try await self.queuedMessages($0) },
            Get<Destinations>("overview/destinations", role: .view, "Show the limits of all members.").answer
            { [self] _ in
                let all = await cluster.sharing.askAll(
                    Self.destinationsCall, true, for: PaceOverview.self, timeout: .seconds(2))
                let pace = inForce.withLock { $0.plan.delivery.pace }
                return Destinations(
                    members: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 },
                    warmUpPlan: pace.warmUpPlan,
                    warmUpAddresses: pace.warmUpAddresses.map(\.description).sorted(),
                    unanswered: all.unanswered)
            },
        ]
    }

    private func queuedMessages(_ request: any AdminRequest) async throws -> QueuedMessages {
        let names = ["sender", "recipient", "domain", "state", "reply", "mailing"]
        let wanted = QueueRequest(
            filter: try QueueFilter(
                pairs: request.query.filter { names.contains($0.name) && !$0.value.isEmpty }),
            tenant: try request.caller.tenant(naming: request.parameter("tenant")),
            cursor: request.parameter("cursor"), since: request.caller.tenant?.since)
        let all = await cluster.sharing.askAll(
            Self.queueCall, wanted, for: [QueueEntry].self, timeout: .seconds(10))
        let since = request.caller.tenant?.since.timestamp ?? Timestamp(seconds: 0)
        let rows = all.answers.flatMap { name, entries in entries.map { (node: name, entry: $0) } }
            .sorted { $0.entry.id < $1.entry.id }.prefix(Self.queueRowsMost)
        var page = QueuedMessages(unanswered: all.unanswered)
        for (node, entry) in rows where entry.acceptedAt.timestamp >= since {
            page.entries.append(entry)
            page.nodes[entry.id] = node
        }
        if rows.count == Self.queueRowsMost { page.next = rows.last?.entry.id }
        return page
    }

    private func messageOperation(_ action: QueueAction) -> AdminOperation {
        AdminRoute<MessageChange, Changed>(
            "messages/:id/\(action.rawValue)", role: action == .retry ? .helpDesk : .administrator,
            // A tenant must not end the provider's holds.
            isForTenants: action == .retry || action == .delete,
            "Apply `\(action.rawValue)` to a message on any member."
        ).answer { [self] request in
            guard let id = QueueID(try request.required("id")) else {
                throw AdminProblem(.badRequest, "expected a whole queue id")
            }
            let body = try await request.body(MessageChange.self, octetsMost: AdminAPI.requestOctets)
            let change = MessageChange(
                id: id.description, action: action, reason: try Reason.checked(body.reason),
                by: request.caller.login ?? request.caller.recordName, tenant: request.caller.tenant?.name,
                since: request.caller.tenant?.since)
            let all = await cluster.sharing.askAll(
                Self.changeCall, ChangeCall(change), for: ChangeResult.self, timeout: .seconds(20))
            let behind = all.answers.flatMap { $0.answer.holdersBehind ?? [] }
            return Changed(
                changed: all.answers.count(where: \.answer.isChanged), unanswered: all.unanswered,
                holdersBehind: behind.isEmpty ? nil : behind)
        }
    }

    func answerViewCalls() {
        answerQueueCalls()
        cluster.sharing.answer(Self.queueCall, to: QueueRequest.self) { [weak self] wanted -> [QueueEntry] in
            guard let self else { return [] }
            let now = WallClock.now()
            let items = try await reading { () throws(StoreError) in
                try self.dispatcher.list(
                    after: wanted.cursor.flatMap { QueueID($0) }, limit: Self.queueRowsMost
                ) {
                    if let since = wanted.since, $0.envelope.firstID.time < since.timestamp { return false }
                    return $0.entry(for: wanted.tenant).map { wanted.filter.matches($0, now: now) } ?? false
                }
            }
            return items.compactMap { item in
                guard var entry = item.entry(for: wanted.tenant) else { return nil }
                entry.recipients = Array(
                    entry.recipients.sorted { $0.state == .waiting && $1.state != .waiting }.prefix(5))
                return entry
            }
        }
        cluster.sharing.answer(Self.destinationsCall, to: Bool.self) { [dispatcher] _ in
            var overview = dispatcher.paceOverview(provider: nil)
            overview.rows = Array(
                overview.rows.sorted { ($0.rules.count, $0.ready) > ($1.rules.count, $1.ready) }.prefix(200))
            return overview
        }
        cluster.sharing.answerCaller(Self.changeCall, to: ChangeCall.self) {
            [weak self] call, member -> ChangeResult in
            var result = try await self?.apply(call.change, from: member) ?? ChangeResult(isChanged: false)
            if !call.readsHolders { result.holdersBehind = nil }
            return result
        }
    }

    /// Returns nil if the message is unknown to the caller.
    private func apply(_ change: MessageChange, from member: MemberIdentity) async throws -> ChangeResult? {
        guard let action = change.action, let id = change.id.flatMap({ QueueID($0) }) else { return nil }
        let tenant = change.tenant.map { Caller.Tenant(name: $0, since: change.since ?? Moment(id.time)) }
        if let tenant {
            let item = try await reading { () throws(StoreError) in try dispatcher.item(id) }
            guard item?.mayBeChanged(by: tenant) == true else { return nil }
        }
        let caller = Caller(login: change.by ?? "", tenant: tenant)
        let other = member.id == cluster.sharing.ownMember.id ? nil : member.name
        if action == .bounce, let other {
            let author = DropAuthor(by: caller.recordName, reason: change.reason, member: other)
            var bounced: [QueueID] = []
            let behind = try await involvingHolders(of: [id]) { () throws(AdminProblem) in
                bounced = try await bounce([id], author)
                return bounced
            }
            return ChangeResult(isChanged: !bounced.isEmpty, holdersBehind: behind)
        }
        var filter = QueueFilter()
        filter.id = id.description
        let request = QueueChangeRequest(filter: filter, reason: change.reason)
        let answer = try await self.change(action, request, by: caller, member: other)
        return ChangeResult(isChanged: answer.changed > 0, holdersBehind: answer.holdersBehind)
    }

    /// Serves the page until the task is cancelled. It has a server of its own, so a drain leaves it open.
    func servePage(_ socket: BoundSocket?) async {
        guard let socket else { return }
        let plan = inForce.withLock { $0.plan }
        let console = WebConsole(
            folder: ShippedFiles.folder + "/web", authenticator: authenticator, openID: openID,
            events: events,
            clock: { WallClock.now() }, monotonicClock: Self.monotonicClock,
            operations: adminServer().operations, customers: customers.directory,
            isInDoubt: { [bar = intake.bar] in bar.isInDoubt }, changeAccount: customers.changeLogin)
        console.adopt(plan.configuration.admin.web)
        let page = Page(console: console, tls: plan.webTLS.map(TLSServerContextStore.init))
        self.page.withLock { $0 = page }
        var settings = SMTPListenerSettings(name: "web", receivers: intake) { _ in
            SessionSettings(SessionOptions(hostname: plan.configuration.hostname))
        }
        settings.stream = { await console.serve($0) }
        (settings.tls, settings.tlsUse) = (page.tls, page.tls == nil ? .onDemand : .implicit)
        settings.report = { NodeLog.say($0) }
        let server = SMTPServer(lanes: lanes, clock: Self.monotonicClock)
        let listener = server.serve(socket, settings)
        NodeLog.say(
            "web page: \(page.tls == nil ? "http" : "https")://\(SocketEndpoint(address: socket.address, port: listener.port))/"
        )
        _ = await Wakeup().wait { false }  // until the task is cancelled
        await listener.close()
        await Task { await server.drain(grace: .seconds(2)) }.value
    }

    func adoptPage(_ plan: NodePlan) {
        guard let page = page.withLock({ $0 }) else { return }
        page.console.adopt(plan.configuration.admin.web)
        if let tls = plan.webTLS { page.tls?.replace(with: tls) }
    }
}
