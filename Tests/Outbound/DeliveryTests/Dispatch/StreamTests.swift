import MailValues
import Pacing
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import Synchronization
import TestSupport
import Testing

@testable import Delivery

/// A dispatcher whose orders can change.
private final class Orders: Sendable {
    private final class Table: Sendable {
        /// By tenant, or by tenant and label.
        let orders = Mutex<[String: StreamOrder]>([:])

        func order(for stream: MailStream) -> StreamOrder {
            orders.withLock { orders in
                var labelled = stream.label.flatMap { orders["\(stream.tenant ?? "")/\($0)"] }
                labelled?.namesLabel = true
                return labelled ?? orders[stream.forwarder ?? ""] ?? orders[stream.tenant ?? ""]
                    ?? StreamOrder()
            }
        }
    }

    let fixture: DeliveryFixture
    private let table = Table()

    init(dialer: ScriptedDialer = ScriptedDialer(), _ adjust: (inout DeliverySettings) -> Void = { _ in }) {
        fixture = DeliveryFixture(dialer: dialer) { [table] in
            $0.order = table.order(for:)
            adjust(&$0)
        }
    }

    var sent: [String] { fixture.dialer.deliveries.map(\.transaction.recipients[0].mailbox.localPart) }

    func set(_ order: StreamOrder?, tenant: String, label: String? = nil) {
        table.orders.withLock { $0[label.map { "\(tenant)/\($0)" } ?? tenant] = order }
        fixture.dispatcher.reviewOrders(of: [tenant], labelling: label == nil ? [] : [tenant])
    }

    @discardableResult
    func accept(
        _ name: String, tenant: String?, _ label: String? = nil, _ kind: DeliveryRequest.Kind? = nil,
        from domain: String? = nil, _ adjust: (inout Envelope) -> Void = { _ in }
    ) -> QueueID {
        fixture.accept(from: "news@\(domain ?? tenant ?? "own").example", to: ["\(name)@single.example"]) {
            $0.labels = tenant.map { Envelope.Labels(tenant: $0, messageID: nil, metadata: nil) }
            $0.recipients[0].approach = .init(sender: MailOwner(tenant: tenant), receiver: nil)
            $0.mailing = Mailing(label: label, kind: kind)
            adjust(&$0)
        }
    }

    /// Accepts a message, and waits for its first attempt.
    @discardableResult
    func attempt(_ name: String, tenant: String) async -> QueueID {
        let id = accept(name, tenant: tenant)
        await settle { fixture.store.contents.envelopes[id]?.recipients[0].progress.attempts == 1 }
        return id
    }

    func obstacle(_ id: QueueID) -> String { (try? fixture.dispatcher.item(id))?.obstacle?.reply.text ?? "" }

    /// Lets time pass until the condition holds, and then one more second.
    func settle(until condition: () -> Bool) async {
        for _ in 0..<2_000 where !condition() { await fixture.pass(.milliseconds(50)) }
        #expect(condition())
        for _ in 0..<4 { await fixture.pass(.milliseconds(250)) }
    }
}

@Suite("Delivery by tenant and mailing")
struct StreamTests {
    private static let paused = StreamOrder(stop: .paused(tenant: "acme", label: "spring"))
    private static let perSecond = PaceLimits(connections: 1, rates: [Rate(1, milliseconds: 1000)])

    @Test("a password reset passes 150 newsletters", arguments: [DeliveryRequest.Kind.transactional, nil])
    func reset(kind: DeliveryRequest.Kind?) async {
        let orders = Orders { $0.pace.limits["default"] = Self.perSecond }
        await orders.fixture.run {
            for _ in 0..<150 { orders.accept("news", tenant: "acme", "spring", .bulk) }
            await orders.settle { orders.sent.count >= 2 }
            let before = orders.sent.count
            orders.accept("reset", tenant: "acme", nil, kind)
            await orders.settle { orders.sent.contains("reset") }
            #expect(orders.sent.firstIndex(of: "reset") ?? .max <= before + 1)
        }
    }

    @Test(
        "a pause stops queued and later mail of one mailing, says why, and the mail goes on afterwards",
        arguments: [false, true])
    func pause(usesPool: Bool) async {
        let orders = Orders {
            $0.pace.limits["default"] = Self.perSecond
            if usesPool { $0.pools.pools["default"] = SourcePools.Pool([address("203.0.113.1"): 1]) }
        }
        await orders.fixture.run {
            for _ in 0..<8 { orders.accept("spring", tenant: "acme", "spring") }
            await orders.settle { orders.sent.count >= 1 }
            orders.set(Self.paused, tenant: "acme", label: "spring")
            let (before, later) = (orders.sent.count, orders.accept("spring", tenant: "acme", "spring"))
            orders.accept("autumn", tenant: "acme", "autumn")
            orders.accept("beta", tenant: "beta", "spring")
            await orders.settle { orders.sent.count >= before + 2 }
            await orders.fixture.pass(.seconds(5))
            #expect(orders.sent.dropFirst(before).sorted() == ["autumn", "beta"])
            #expect(orders.obstacle(later) == "Not sent, because the mailing spring is paused")
            orders.set(nil, tenant: "acme", label: "spring")
            await orders.settle { orders.sent.count == 11 }
        }
    }

    @Test("a suspension also stops released mail and forwards, but not the tenant's incoming mail")
    func suspension() async throws {
        let orders = Orders()
        orders.set(StreamOrder(stop: .suspended(tenant: "acme")), tenant: "acme")
        await orders.fixture.run {
            let hold = Envelope.Hold(by: "operator:0", reason: "", since: orders.fixture.clock.wallTime)
            let held = orders.accept("held", tenant: "acme") { $0.hold = hold }
            let release = OperationOrder(.release, by: "operator:0", reason: "")
            #expect((try? await orders.fixture.dispatcher.carryOut(release, on: .ids([held])))?.changed == 1)
            let forward = orders.accept("forward", tenant: "beta") {
                $0.origin.client = address("192.0.2.77")
                $0.recipients[0].approach?.aliases = [
                    .init(mailbox("info@acme.example"), owner: .tenant("acme"))
                ]
            }
            orders.accept("incoming", tenant: "acme") {
                $0.recipients[0].approach = .init(sender: nil, receiver: .tenant("acme"))
            }
            await orders.settle { !orders.sent.isEmpty }
            #expect(orders.sent == ["incoming"])
            #expect(orders.obstacle(held).hasSuffix("the tenant acme is suspended"))
            #expect(
                orders.obstacle(forward).contains("suspended") && !orders.obstacle(forward).contains("acme"))
            orders.set(nil, tenant: "acme")
            await orders.settle { orders.sent.count == 3 }
        }
    }

    @Test("a cancellation drops queued, scheduled and later mail of one mailing, without a bounce")
    func cancellation() async {
        let orders = Orders()
        orders.set(Self.paused, tenant: "acme")
        await orders.fixture.run {
            for _ in 0..<Cancellations.batch * 2 { orders.accept("spring", tenant: "acme", "spring") }
            orders.accept("spring", tenant: "acme", "spring") {
                $0.notBefore = $0.acceptedAt + .seconds(86_400)
            }
            orders.accept("autumn", tenant: "acme", "autumn")
            orders.set(
                StreamOrder(stop: .cancelled(tenant: "acme", label: "spring")), tenant: "acme",
                label: "spring")
            await orders.settle { orders.fixture.dispatcher.status.messages == 1 }
            let later = orders.accept("spring", tenant: "acme", "spring")
            orders.set(nil, tenant: "acme")
            await orders.settle { orders.fixture.dispatcher.status.messages == 0 }
            #expect(orders.sent == ["autumn"])
            #expect(orders.fixture.store.contents.envelopes[later]?.drop != nil)
            #expect(orders.fixture.events.lines.contains { $0.contains("the mailing spring is cancelled") })

            let (dispatcher, share) = (
                orders.fixture.dispatcher, QueueShare(tenant: "acme", isIncoming: false)
            )
            let use = dispatcher.use(of: share)
            #expect(use.messages == 0 && use.octets > Cancellations.batch * 2 * QueueShare.Use.octetsPerEntry)
            #expect(use.isFull(roomOctets: use.octets, messagesMost: nil))
            dispatcher.state.withLock { $0.isRebuilt = true }
            _ = try? await dispatcher.purge(
                Array(dispatcher.dropped.keys), DropAuthor(by: "test", reason: "room"))
            #expect(dispatcher.queueShares.isEmpty)
        }
    }

    @Test("scheduled and paused entries are counted apart, and the start time is the cause of a wait")
    func intendedWaits() async {
        let orders = Orders()
        orders.set(Self.paused, tenant: "acme")
        await orders.fixture.run {
            orders.accept("paused", tenant: "acme")
            let later = orders.accept("later", tenant: "beta") {
                $0.notBefore = $0.acceptedAt + .seconds(86_400)
                $0.deadline = $0.acceptedAt + .seconds(172_800)
            }
            await orders.settle { orders.fixture.dispatcher.status.messages == 2 }
            let waits = orders.fixture.dispatcher.intendedWaits
            #expect(waits.scheduled == 1)
            #expect(waits.paused.values.reduce(0, +) == 1)
            #expect(waits.oldest != nil && waits.oldestOfOthers == nil)
            #expect(orders.obstacle(later).contains("start time"))
        }
    }

    @Test("a move sends queued mail from the other pool")
    func move() async {
        let (old, new) = (address("203.0.113.1"), address("203.0.113.2"))
        let orders = Orders {
            $0.pace.limits["default"] = PaceLimits(rates: [Rate(1, milliseconds: 30_000)])
            $0.pools.pools = ["old": SourcePools.Pool([old: 1]), "new": SourcePools.Pool([new: 1])]
        }
        await orders.fixture.run {
            for _ in 0..<2 { orders.accept("spring", tenant: "acme", "spring") { $0.pool = "old" } }
            await orders.settle { orders.sent.count == 1 }
            orders.set(StreamOrder(pool: "new"), tenant: "acme", label: "spring")
            await orders.settle { orders.sent.count == 2 }
            let counts = orders.fixture.dispatcher.takeSourceReport().counts
            #expect(counts[old]?.delivered == 1 && counts[new]?.delivered == 1)
        }
    }

    @Test("ever new labels share one stream, and an order still finds each of them")
    func labels() async {
        let (orders, count) = (Orders(), StreamTable.busyPerTenantMost * 3)
        orders.set(Self.paused, tenant: "acme")
        await orders.fixture.run {
            for number in 1...count { orders.accept("m\(number)", tenant: "acme", "\(number)") }
            let streams = orders.fixture.dispatcher.state.withLock { $0.scheduler.streams.count }
            #expect(streams == StreamTable.busyPerTenantMost + 1)
            orders.set(Self.paused, tenant: "acme", label: "\(count)")
            orders.set(nil, tenant: "acme")
            await orders.settle { orders.sent.count >= count - 1 }
            #expect(!orders.sent.contains("m\(count)"))
            orders.set(nil, tenant: "acme", label: "\(count)")
            await orders.settle { orders.fixture.dispatcher.status.messages == 0 }
        }
        let left = orders.fixture.dispatcher.state.withLock { state in
            state.scheduler.forgetIdleDomains { _ in true }
            return state.scheduler.streams.count
        }
        #expect(left == 0)
    }

    // MARK: Blame

    private static func blaming(_ blame: ReplyRule.Blame) -> Orders {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            guard transaction.recipients[0].mailbox.localPart == "refused" else {
                return .allTaken(transaction)
            }
            let reply = Reply(421, EnhancedStatus(4, 7, 28), "Unusual rate from your DKIM domain")
            return .allRefused(transaction, reply, command: "DATA", connectionUsable: false)
        })
        var (sender, address) = (ReplyRule(name: "sender"), ReplyRule(name: "address"))
        (sender.phrases, sender.blames, sender.pauses) = (["dkim domain"], blame, true)
        (address.codes, address.pauses) = (["4.7.28"], true)
        return Orders(dialer: dialer) { $0.pace.shippedRules = [sender, address] }
    }

    @Test(
        "a reply that blames the sender's domain stops only that, also on another node",
        arguments: ["acme", nil])
    func domain(tenant: String?) async {
        let (first, second) = (Self.blaming(.domain), Self.blaming(.domain))
        first.fixture.dispatcher.shareBlame.set { second.fixture.dispatcher.adoptBlame([$0]) }
        for orders in [first, second] {
            await orders.fixture.run {
                if orders === first {
                    let refused = orders.accept("refused", tenant: tenant, from: "bad")
                    await orders.fixture.until { $0.envelopes[refused]?.recipients[0].progress.attempts == 1 }
                }
                let blamed = orders.accept("blamed", tenant: tenant, from: "bad")
                orders.accept("good", tenant: tenant, from: "good")
                orders.accept("good", tenant: "beta", from: "bad")
                await orders.settle { orders.sent.count { $0 == "good" } == 2 }
                #expect(!orders.sent.contains("blamed"))
                #expect(
                    orders.obstacle(blamed).contains(
                        "from the domain bad.example of \(tenant ?? "the operator")"))
            }
        }
    }

    @Test("mail without a tenant that is queued when another node is blamed leaves the common queue")
    func queued() async {
        let (first, second) = (Self.blaming(.domain), Self.blaming(.domain))
        first.fixture.dispatcher.shareBlame.set { second.fixture.dispatcher.adoptBlame([$0]) }
        await second.fixture.run {
            second.accept("good", tenant: nil, from: "good")
            await second.settle { second.sent.count == 1 }
            second.fixture.dispatcher.pause(true)
            for name in ["bad", "good"] { second.accept(name, tenant: nil, from: name) }
            await first.fixture.run {
                let refused = first.accept("refused", tenant: nil, from: "bad")
                await first.fixture.until { $0.envelopes[refused]?.recipients[0].progress.attempts == 1 }
            }
            second.fixture.dispatcher.pause(false)
            await second.settle { second.sent.count >= 2 }
            #expect(second.sent == ["good", "good"])
        }
    }

    @Test(
        "a reply blames the shared domain only if it names exactly that",
        arguments: [
            ("your DKIM\ndomain [ESP.example 15]", true), ("SPF domain bounces.esp.example.", true),
            ("your DKIM domain", false), ("[acme.esp.example]", false), ("[my-esp.example]", false),
            ("<b@bounces.esp.example>: deferred", false),
            ("acme.example is not aligned with esp.example", false),
        ])
    func sharedDomain(text: String, isShared: Bool) {
        var stream = MailStream(tenant: "acme")
        stream.senderDomain = Domain("acme.example")
        let provider = ProviderName(
            domain: Domain("esp.example"), returnPath: mailbox("b@bounces.esp.example"))
        #expect(stream.isSharedDomain(namedIn: Reply(421, nil, text), provider) == isShared)
    }

    @Test("a reply that blames a link stops only the mailing")
    func link() async {
        let orders = Self.blaming(.link)
        await orders.fixture.run {
            let refused = orders.accept("refused", tenant: "acme", "spring")
            await orders.fixture.until { $0.envelopes[refused]?.recipients[0].progress.attempts == 1 }
            let blamed = orders.accept("blamed", tenant: "acme", "spring")
            for label in ["autumn", nil] { orders.accept("good", tenant: "acme", label) }
            await orders.settle { orders.sent.count >= 3 }
            #expect(orders.sent == ["refused", "good", "good"])
            #expect(orders.obstacle(blamed).contains("from the mailing spring of acme"))
        }
    }

    /// Its 421 matches no rule.
    private static func refusing(usesPool: Bool, restFirst: Duration = .seconds(900)) -> Orders {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            transaction.recipients[0].mailbox.localPart == "refused"
                ? .allRefused(
                    transaction, Reply(421, nil, "Not now"), command: "MAIL", connectionUsable: false)
                : .allTaken(transaction)
        })
        return Orders(dialer: dialer) {
            $0.limits.siteRestFirst = restFirst
            if usesPool { $0.pools.pools["default"] = SourcePools.Pool([address("203.0.113.1"): 1]) }
        }
    }

    @Test("only the refused tenants wait, while the site accepts other mail", arguments: [false, true])
    func refusedTenants(usesPool: Bool) async {
        let orders = Self.refusing(usesPool: usesPool)
        await orders.fixture.run {
            for number in 1...TenantRests.countForSite {
                await orders.attempt("refused", tenant: "t\(number)")
                let later = orders.accept("later", tenant: "t\(number)", "spring")
                orders.accept("good", tenant: "beta")
                await orders.settle {
                    orders.sent.count { $0 == "good" } == number && orders.obstacle(later) == "Not now"
                }
            }
            #expect(!orders.sent.contains("later"))
        }
    }

    @Test("a tenant's rest ends by itself, or by a retry", arguments: [false, true], [false, true])
    func endOfRest(usesPool: Bool, isRetried: Bool) async {
        let orders = Self.refusing(usesPool: usesPool)
        await orders.fixture.run {
            let (refused, dispatcher) = (
                await orders.attempt("refused", tenant: "acme"), orders.fixture.dispatcher
            )
            let later = orders.accept("later", tenant: "acme")
            await orders.settle { orders.obstacle(later) == "Not now" }
            _ = try? await dispatcher.carryOut(
                OperationOrder(.hold, by: "operator:0", reason: ""), on: .ids([refused]))
            if isRetried {
                _ = try? await dispatcher.carryOut(
                    OperationOrder(.retry, by: "operator:0", reason: ""), on: .ids([later]))
            } else {
                await orders.fixture.pass(.seconds(2400))
            }
            await orders.settle { orders.sent.contains("later") }
        }
    }

    @Test("a site that refuses one tenant after the other rests briefly for all", arguments: [false, true])
    func refusedAll(usesPool: Bool) async {
        let orders = Self.refusing(usesPool: usesPool, restFirst: .seconds(50 * TenantRests.stepsInSiteRest))
        await orders.fixture.run {
            for number in 1...TenantRests.countForSite {
                await orders.attempt("refused", tenant: "t\(number)")
            }
            await orders.settle { orders.fixture.dispatcher.status.sitesResting == 1 }
            let later = orders.accept("later", tenant: "beta")
            await orders.settle { (try? orders.fixture.dispatcher.item(later))?.state == .deferred }
            #expect(orders.sent.count == TenantRests.countForSite)
            await orders.settle { orders.sent.contains("later") }
        }
    }

    @Test("a refused message ends at most two kept connections of the other tenants")
    func keptConnections() async {
        let orders = Self.refusing(usesPool: false)
        await orders.fixture.run {
            orders.fixture.dispatcher.pause(true)
            for number in 0..<120 {
                orders.accept(
                    number == 20 ? "refused" : "good", tenant: "t\(number == 20 ? 99 : number % 20)")
            }
            orders.fixture.dispatcher.pause(false)
            await orders.settle { orders.fixture.dispatcher.status.messages == 1 }
            #expect(orders.sent.count { $0 == "refused" } <= 3)
        }
    }

    @Test("a site remembers a limited number of interrupted messages")
    func interruptedMost() {
        var rests = TenantRests()
        let ids = (0...TenantRests.interruptedMost).map {
            QueueID(at: Timestamp(seconds: Int64($0)), entropyHigh: 0, entropyLow: 1)
        }
        let repeated = (ids + [ids[0], ids[0]]).map { rests.noteInterruption(of: $0) }
        #expect(repeated.firstIndex(of: true) == ids.count + 1)
    }

    @Test("the number of blamed senders is bounded, and each is forgotten after its rule")
    func blamedMost() {
        var (settings, now) = (PaceSettings(), Timestamp(seconds: 1))
        settings.shippedRules = [ReplyRule(name: "sender")]
        settings.shippedRules[0].blames = .domain
        var pacer = Pacer(settings)
        for number in 0...Pacer.blamedMost {
            _ = pacer.learn(
                from: Reply(421, nil, "No"), PaceKey(.blamed("the domain \(number)"), provider: "big"),
                now: now)
        }
        #expect(pacer.blamed.count == Pacer.blamedMost)
        now = now + settings.shippedRules[0].duration
        pacer.forgetIdle(now: now)
        #expect(pacer.blamed.isEmpty)
    }
}
