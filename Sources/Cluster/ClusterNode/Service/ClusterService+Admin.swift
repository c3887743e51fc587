package import AdminProtocol
import ClusterSharing
import Cryptography
import FilterKnowledge
import GossipTransport
import HostSystem
package import MailValues
import Membership
import NodeConfiguration
import ReplicatedFacts
import Services

/// The cluster commands of the admin API.
extension ClusterService {
    package func facts() throws(AdminProblem) -> ClusterFacts {
        let identity: Ed25519PrivateKey
        let key: LinkKey
        do { (identity, key) = (try keys.identity(), try member?.newestKey ?? keys.link().key) } catch {
            throw AdminProblem(.unavailable, "\(error)", advice: "check the key files in the data directory")
        }
        let contact = member.flatMap { $0.directory.introduction(of: $0.me)?.contact }
        var facts = ClusterFacts(
            cluster: participation.isOut ? nil : member?.book.cluster.description,
            operatorKey: participation.isOut ? nil : member.map { Self.hex($0.book.operatorKey) },
            node: identity.node.hex, linkKey: key.hex,
            name: member.flatMap { $0.book.names[$0.me] } ?? settings.name,
            address: (contact?.address ?? settings.address)?.description,
            controlPort: Int(contact?.controlPort ?? settings.port),
            bulkPort: Int(contact?.bulkPort ?? settings.port + 1), doorPort: Int(settings.port + 2),
            newestOrder: member.map { max($0.orders.newest, $0.book.number) })
        if let member, member.expectsReplacements {
            facts.replaceable = member.orders.replaceableNames.sorted()
        }
        if let member, member.book.admission(of: member.me)?.succession?.predecessors.isEmpty == false {
            facts.isReplacement = true
        }
        return facts
    }

    private static func hex(_ octets: [UInt8]) -> String { NodeID(octets: octets)?.hex ?? "" }

    // MARK: Members

    package func list() async -> MemberList {
        guard let member else { return MemberList(cluster: nil, set: 0, members: [alone()]) }
        let reports = await member.driver.all(MemberLoad.self)
        let loads = Dictionary(reports.map { ($0.origin, $0.value) }, uniquingKeysWith: { $1 })
        let claims = Dictionary(
            await member.driver.claims.map { ($0.node, $0.incarnation) }, uniquingKeysWith: max)
        let hasSections = loads.values.allSatisfy { !$0.sections.isEmpty }
        let names = member.book.names(departed: member.gone)
        var rows: [MemberRow] = []
        for admission in member.book.all {
            let node = admission.node
            let contact = member.directory.introduction(of: node)?.contact
            let isSelf = node == member.me
            var load = loads[node]
            if isSelf {
                load = hostLoad
                load?.admittedSet = member.book.number
            }
            var state =
                isSelf ? ownState(load) : MemberRow.State(await member.driver.state(of: node), load)
            // A suspect member is shown as up, which is wrong for one that has never answered.
            if state == .suspect, !member.linked.wasEverUp(node) { state = .joining }
            // Its last report counts messages that it has handed over since.
            if state == .left { load = nil }
            var shown = load.map { MemberRow.Load($0, hasSections: hasSections) }
            if !isSelf { shown?.ageSeconds = reports.first { $0.origin == node }?.age.components.seconds }
            rows.append(
                MemberRow(
                    node: node.hex, name: names[node] ?? node.hex, isSelf: isSelf,
                    state: state,
                    address: contact.map { "\(SocketEndpoint(address: $0.address, port: $0.controlPort))" },
                    load: shown,
                    incarnation: isSelf
                        ? await member.driver.incarnation
                        : claims[node] ?? member.history.seen[node] ?? 0,
                    silentSince: isSelf || state == .left
                        ? nil : member.linked.silentSince(node).map(Moment.init)))
            rows[rows.count - 1].detourThrough = member.detours[node].flatMap { names[$0] }
            if member.book.isWitness(node) { rows[rows.count - 1].isWitness = true }
            if let contact, let port = joinPort(of: node) {
                rows[rows.count - 1].joinAddress = "\(SocketEndpoint(address: contact.address, port: port))"
            }
        }
        if !member.book.isMember(member.me) { rows.append(alone()) }
        return MemberList(
            cluster: member.book.cluster.description, set: member.book.number,
            members: rows.sorted { ($0.name, $0.node) < ($1.name, $1.node) })
    }

    private func alone() -> MemberRow {
        MemberRow(
            node: (try? keys.identity().node.hex) ?? "", name: settings.name, isSelf: true,
            state: hasLeft ? .left : participation.isEvicted || member != nil ? .quarantined : .alive,
            address: nil,
            load: MemberRow.Load(hostLoad, hasSections: true), incarnation: 0)
    }

    private func ownState(_ load: MemberLoad?) -> MemberRow.State {
        switch condition {
        case .starting: .joining
        case .active, nil: MemberRow.State(isDrained ? .draining : .alive, load)
        case .storeIsOld, .ended: .quarantined
        case .left: .left
        }
    }

    /// - Parameter takenOver: The members whose last report counts mail that others have now.
    package func status(takenOver: [NodeID] = []) async -> NodeStatus.Cluster? {
        guard let member else { return nil }
        var rows = await list().members
        for index in rows.indices where takenOver.map(\.hex).contains(rows[index].node) {
            rows[index].load?.queuedMessages = 0
            rows[index].load?.quarantinedMessages = nil
        }
        let orders = member.orders.all(now: WallClock.now()).filter { !$0.isLifted }
        return NodeStatus.Cluster(
            members: rows, queuedMessages: rows.reduce(0) { $0 + ($1.load?.queuedMessages ?? 0) },
            acceptedPerMinute: rows.reduce(0) { $0 + ($1.load?.acceptedPerMinute ?? 0) },
            orders: orders.count, blocks: orders.count { $0.subject.kind == .block },
            verdicts: host?.mailPolicy.knowledge.campaignsInForce ?? 0)
    }

    /// The metrics of members and links.
    package func figures() async -> ClusterFigures {
        var figures = ClusterFigures()
        guard let member else {
            figures.mayDeliver = !participation.isEvicted
            return figures
        }
        for node in member.book.members {
            if let state = await member.driver.state(of: node) { figures.members[state, default: 0] += 1 }
        }
        figures.orderCount = member.orders.all(now: WallClock.now()).count { !$0.isLifted }
        figures.mayDeliver = participation.mayDeliver
        figures.isCloneSeen = member.isCloneSeen
        figures.refusals = await member.driver.refusals
        figures.refusals.orders = refusals.orders
        figures.refusals.admissions = refusals.admissions
        figures.refusals.tokens = refusals.tokens
        figures.links = member.driver.transport.statistics
        return figures
    }

    // MARK: Orders

    package func obey(_ request: OrderRequest, by caller: Caller) async throws(AdminProblem) -> OrderAnswer {
        try participation.checkCommand()
        let orders = try ([request.order] + (request.more ?? [])).map { text throws(AdminProblem) in
            guard let fact = Base64.decode(text.utf8).flatMap(OrderFact.init(octets:)) else {
                throw AdminProblem(.badRequest, "the order cannot be read")
            }
            return fact.order
        }
        let isTimed = orders.contains {
            $0.expires != nil && !$0.isLifted
                && [.block, .verdict, .revocation, .entry].contains($0.subject.kind)
        }
        if isTimed, await WallClock.isDisputed() { throw .disputedClock }
        let signature = request.batchSignature.flatMap { Base64.decode($0.utf8) } ?? []
        let verified = await Self.verify(OrderBatch(orders, signature: signature), in: member?.book)
        let (last, now) = (orders[orders.count - 1], WallClock.now())
        try take(orders, verifiedFor: verified, from: caller, now: now)
        record("order-given", fields: [("by", caller.recordName), ("number", "\(last.number)")])
        let count = await keep(orders, isOurs: true, batchSignature: signature, now: now)
        let (told, waiting) = await tell(last)
        var answer = OrderAnswer(
            number: last.number, told: told.map(name).sorted(), notReached: waiting.map(name).sorted(),
            messages: count)
        if request.more != nil { answer.count = orders.count }
        return answer
    }

    /// Returns the book if all signatures are valid for it. This runs outside the actor, so requests can use all cores.
    @concurrent private static func verify(
        _ batch: OrderBatch, in book: AdmissionBook?
    ) async -> AdmissionBook? {
        guard let book,
            batch.isSigned(for: book)
                || batch.orders.allSatisfy({ $0.isSigned(by: book.operatorKey, in: book.cluster) })
        else {
            return nil
        }
        return book
    }

    /// Adds all of the operator's orders to the book, or none.
    private func take(
        _ orders: [Order], verifiedFor verified: AdmissionBook?, from caller: Caller, now: Timestamp
    ) throws(AdminProblem) {
        try participation.checkCommand()
        guard let member else { throw AdminProblem(.unavailable, "the node is leaving its cluster") }
        let checks = member.orderChecks
        for order in orders { try checks.check(order, now: now, name: name) }
        try sharing.ordered.check(orders)
        let isVerified =
            verified?.cluster == member.book.cluster && verified?.operatorKey == member.book.operatorKey
        var book = member.orders
        for order in orders {
            switch book.take(order, isVerified: isVerified, now: now) {
            case .taken: continue
            case .refused:
                refusals.orders += 1
                record("order-refused", fields: [("by", caller.recordName)])
                throw AdminProblem(
                    .forbidden, "the order is not signed by an operator of this cluster",
                    advice:
                        "`chappe operator list` shows the accepted keys; select yours with --operator-key FILE"
                )
            case .known, .ended:
                throw AdminProblem(
                    .refused, "a newer order about the same subject is in force",
                    advice: "check this machine's clock")
            }
        }
        self.member?.orders = book
        // Now, so that they count towards the limit of a request that arrives while they are stored.
        sharing.ordered.apply(orders)
    }

    package func rotateLinkKey(by caller: Caller) async throws(AdminProblem) -> RotationAnswer {
        do {
            let serial = try await rotate()
            record("link-key", fields: [("by", caller.recordName), ("serial", "\(serial)")])
            return RotationAnswer(
                serial: serial, waiting: member.map { $0.unconfirmed.map(name).sorted() } ?? [])
        } catch { throw AdminProblem(.refused, "\(error)") }
    }

    package func mark(of text: String) async throws(AdminProblem) -> OriginMark {
        guard let member, let node = node(called: text) else {
            throw AdminProblem(
                .notFound, "no member is called \(text.prefix(80))", advice: "`chappe members`")
        }
        let mark = await member.driver.mark(of: node)
        return OriginMark(
            node: node.hex, name: name(of: node), incarnation: mark?.incarnation ?? 0,
            counter: mark?.counter ?? 0)
    }
}
