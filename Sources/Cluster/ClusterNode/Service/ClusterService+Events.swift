import ClusterSharing
import FilterKnowledge
import GossipTransport
import HandoverProtocol
import HostSystem
package import MailValues
package import Membership
import ReplicatedFacts
import Reputation
import Timers

extension ClusterService {
    /// The interval of periodic work.
    private static let tick: Duration = .seconds(1)
    /// How often the load is checked for changes.
    private static let loadInterval: Duration = .seconds(5)

    func consume(_ outputs: AsyncStream<ClusterDriver.Output>) async {
        for await output in outputs {
            switch output {
            case .action(let action): await perform(action)
            case .link(let event): await take(event)
            case .answered: handle(.answered)
            case .refused(let node, let reason, let count):
                record("refused", node: node, fields: [("what", reason), ("count", "\(count)")])
            }
        }
    }

    private func perform(_ action: ClusterAction) async {
        switch action {
        case .started(_, let storeIsOld):
            handle(storeIsOld ? .restoreDetected : .started)
            await announceStart()
            if let departed = member?.history.departed.values { member?.driver.recall(Array(departed)) }
            // Stored members cause no change of state, and their links may have come up during the start.
            for node in member?.book.members ?? [] { await updateAvailability(of: node) }
            // The queue may still hold mail that was offered to a member evicted before this start.
            for node in member?.book.formerMembers ?? [] { await updateAvailability(of: node) }
            if !storeIsOld { await reopenJoinPort() }
            await confirmPlace()
        case .storeIsOld:
            handle(.restoreDetected)
            await announceStart()
        case .overtaken(let seen):
            record("copy-outlived", fields: [("seen", "\(seen)")])
            await announceStart()
        case .changed(let node, let from, let to): await changed(node, from, to)
        case .cloneAsks(let node, let place): handle(clones: .seen(node, at: place))
        case .cloneSeen: handle(clones: .ownCloneSeen)
        case .facts(let changes): await learn(changes)
        case .statements(let statements, let bearer): await learn(statements, from: bearer)
        case .caughtUp(let last): endCatchUps(upTo: last)
        case .moved(let node, let contact): await moved(node, to: contact)
        case .send, .broadcast, .persist, .stopCloned, .evicted, .refused, .factRefused, .statementRefused:
            break  // The driver performs these.
        }
    }

    private func take(_ event: LinkEvent) async {
        switch event {
        case .up(let node, let channel):
            if channel == .control { member?.linked.up(node) } else { member?.withoutBulk.remove(node) }
            await updateAvailability(of: node)
            await accepted(by: node)
        case .down(let node, .control):
            member?.linked.down(node, now: WallClock.now())
            await updateAvailability(of: node)
        case .down(let node, .bulk):
            member?.withoutBulk.insert(node)
            await updateAvailability(of: node)
        case .rested(let node, .bulk):
            member?.withoutBulk.remove(node)
            await updateAvailability(of: node)
        case .detour(let node, let middle):
            member?.detours[node] = middle
            if let middle {
                sharing.endCalls(to: node)
                recordLimited("detour", of: node, fields: [("through", name(of: middle))])
            }
            await updateAvailability(of: node)
        case .joinRequest(let request): await answer(request)
        case .joinPortClosed: member?.joinPort = nil
        case .deaf(let endpoint, _):
            member?.unboundEndpoint = endpoint
            record("deaf", fields: [("endpoint", endpoint)])
        case .turnedAway(let node): turnedAway(by: node)
        case .refused(let node):
            member?.keyRefusals[node] = nil
            guard member?.linked.wasBypassed(node) == false else { return }
            member?.refusedAt[node] = clock().uptime
            if member?.sharesMail(with: node) == true { host?.connectionRefused(by: node) }
        case .rested(_, .control), .frame: break
        }
    }

    /// A new incarnation voids this node's facts, so it publishes them again.
    private func announceStart() async {
        guard let driver = member?.driver, let me = member?.me else { return }
        await handle(announcements: .started)
        host?.mailPolicy.knowledge.join(as: me, publisher: driver)
        sharing.tables.restart { driver.publish($0, limiting: $1) }
        introduce()
        await publishLoad()
        if isDrained { driver.declare(.draining) }
    }

    private func changed(_ node: NodeID, _ from: MemberState, _ to: MemberState) async {
        recordLimited("member", of: node, fields: [("from", "\(from)"), ("to", "\(to)")])
        await updateAvailability(of: node)
        guard to == .alive || to == .left,
            let claim = await member?.driver.claims.first(where: { $0.node == node })
        else { return }
        await handle(history: .changed(claim))
        updateRoster()
    }

    private func handle(history event: MemberHistory.Event) async {
        // If a write fails, the other members supply the information after the next start.
        for action in member?.history.handle(event) ?? [] {
            switch action {
            case .storeDeparture(let claim): _ = await store.persist(departed: claim)
            case .storeIncarnation(let incarnation, let node):
                _ = await store.persist(seen: incarnation, of: node)
            }
        }
    }

    /// Logs the number of refused connections, at most once a minute.
    private func logUnknownPeers() {
        guard let member, ContinuousClock.now - member.unknownPeersLogged.at >= .seconds(60) else { return }
        let statistics = member.driver.transport.statistics
        let count = statistics.strangers + statistics.joinPortRefusals + statistics.joinPortStrangers
        guard count > member.unknownPeersLogged.count else { return }
        record("strangers", fields: [("refused", "\(count - member.unknownPeersLogged.count)")])
        self.member?.unknownPeersLogged = (count, ContinuousClock.now)
    }

    func updateAvailability(of node: NodeID) async {
        guard let driver = member?.driver, node != member?.me else { return }
        let state = await driver.state(of: node)
        guard let member else { return }
        // The book has an eviction before the driver does.
        let availability =
            member.book.isMember(node)
            ? MemberAvailability(state, isReached: member.reaches(node)) : .evicted
        self.member?.states[node] = state
        if member.detours[node] != nil { self.member?.linked.bypass(node) }
        if member.availability[node] != availability { await set(availability, of: node) }
        updateRoster()
    }

    func set(_ availability: MemberAvailability, of node: NodeID) async {
        member?.availability[node] = availability
        guard let member else { return }
        if member.sharesMail(with: node) { host?.member(node, is: availability) }
        let hasReceiver = member.availability.contains {
            $0.value == .alive && !member.book.isWitness($0.key)
        }
        await handle(orders: .receivers(areAvailable: hasReceiver))
        if availability == .left { await handle(rotation: .memberLeft) }
    }

    /// Ends the membership after a complete handover, and notifies the members.
    package func left() async {
        guard let member, condition != .left else { return }
        // Store first: a late write could mark a node as gone that has already joined again.
        _ = await store.leave()
        guard self.member?.driver === member.driver, condition != .left else { return }
        handle(.left)
        member.driver.declare(.left)
        // A few gossip rounds reach all members.
        try? await Task.sleep(for: Self.leaveAnnouncementTime)
        member.driver.stop()
    }

    private static let leaveAnnouncementTime: Duration = .seconds(2)

    package func redirect(_ node: NodeID, to candidates: [IPAddress]) async {
        member?.lookups[node] = candidates
        await member?.driver.redirect(node, to: candidates)
    }

    /// Tells the members that this node stops on purpose.
    package func park(for time: Duration) async {
        guard condition == .active, member?.others.isEmpty == false else { return }
        member?.driver.declare(.parked, within: time)
        try? await Task.sleep(for: .milliseconds(100))
    }

    /// Announces whether this node is drained.
    package func declare(draining isOn: Bool) async {
        isDrained = isOn
        member?.driver.declare(isOn ? .draining : .alive)
        await publishLoad()
    }

    // MARK: Time

    func runTimer() async {
        var turn = 0
        var loadPeriod = Announcements.loadPeriod(at: WallClock.now())
        var watch = ClockWatch()
        while !Task.isCancelled {
            await SharedTimer.pause(about: Self.tick)
            guard let member, !Task.isCancelled else { return }
            for (subject, fact) in host?.mailPolicy.knowledge.dueFacts() ?? [] {
                member.driver.publish(fact, about: subject)
            }
            if watch.wentBack(clock()) { await handle(orders: .clockWentBack(Array(member.orders.known))) }
            await handle(orders: .tick)
            await watchStart()
            handle(clones: .tick)
            await handle(history: .tick)
            await takeIntroductions()
            logUnknownPeers()
            await openForReplacements()
            await expectAdmissions()
            turn += 1
            if turn.isMultiple(of: 60) { self.member?.lines = [:] }
            let period = Announcements.loadPeriod(at: WallClock.now())
            if exchange(&loadPeriod, with: period) != period { await publishLoad() }
            if turn.isMultiple(of: Int(Self.loadInterval.components.seconds)) {
                await checkAnnouncements()
            }
        }
    }

    /// Runs beside `runTimer`, which must not wait for a sync every second.
    func recordProgress(from stored: ProgressBook, _ driver: ClusterDriver) async {
        var recorder = ProgressRecorder(stored, store: store)
        while await SharedTimer.pause(about: ProgressRecorder.interval) {
            let marks = await driver.progressMarks
            let activity = condition == .active ? host?.queueActivity : nil
            if let count = await recorder.record(activity, marks: marks) { driver.progressed(count: count) }
        }
    }

    func publishLoad() async {
        if let load = ownLoad() { await handle(announcements: .changed(load)) }
    }

    private func checkAnnouncements() async {
        guard let member else { return }
        var isLowest = true
        for node in member.book.members where isLowest && node < member.me {
            isLowest = await member.driver.state(of: node)?.isPresent != true
        }
        if let load = ownLoad() { await handle(announcements: .checked(load, isLowest: isLowest)) }
    }

    private func ownLoad() -> MemberLoad? {
        guard let member else { return nil }
        var load = hostLoad
        load.admittedSet = member.book.number
        load.isQuarantined = condition == .storeIsOld
        return load
    }

    private func handle(announcements event: Announcements.Event) async {
        for action in member?.announcements.handle(event, now: clock().uptime) ?? [] {
            switch action {
            case .publish(let load): member?.driver.publish(load, about: MemberLoad.Myself())
            case .republish: await republish()
            }
        }
    }

    private func republish() async {
        guard let member else { return }
        let now = WallClock.now()
        for order in member.orders.unspoken(now: now) where order.subject.kind != .entry {
            publish(order, now: now)
        }
        let published = Set(await member.driver.all(AdmissionFact.self).map(\.value.admission))
        for admission in member.book.all where !published.contains(admission) {
            member.driver.publish(AdmissionFact(admission), about: admission.node)
        }
    }

    /// Entries are facts only briefly, because thousands of them would leave no room for urgent orders. A member
    /// that misses one gets it when the members compare their orders.
    private static let entryFactLifetime: Duration = .seconds(10)

    package func publish(_ order: Order, now: Timestamp) {
        let lifetime = order.subject.kind == .entry ? Self.entryFactLifetime : order.expires.map { $0 - now }
        member?.driver.publish(OrderFact(order), about: order.subject, lifetime: lifetime)
    }
}
