import AdminProtocol
import ClusterSharing
import FilterKnowledge
import GossipTransport
import HandoverProtocol
import HostSystem
import MailValues
import Membership
import NodeConfiguration
import QueueEngine
import ReplicatedFacts

extension ClusterService {
    /// Applies changed facts. The service handles admissions, addresses and orders, and `SharedKnowledge` the
    /// rest.
    func learn(_ changes: [FactChange]) async {
        let aboutMail = changes.filter {
            if case .said(let origin, _, _) = $0 { sharing.sharesMail(with: origin) } else { true }
        }
        host?.mailPolicy.knowledge.apply(aboutMail)
        if let me = member?.me { sharing.tables.apply(aboutMail, ownID: me) }
        for change in changes {
            guard case .said(let origin, let record, _) = change, let value = record.value,
                origin != member?.me
            else { continue }
            switch record.key.kind {
            case AdmissionFact.description.kind:
                if let fact = AdmissionFact(octets: value) { await take(fact.admission, from: origin) }
            case MemberFact.description.kind:
                if let fact = MemberFact(octets: value), fact.introduction.node == origin {
                    await introduced(fact)
                }
            default: break
            }
        }
        let now = WallClock.trustedNow()
        guard let (taken, refused) = member?.orders.apply(changes, now: now) else { return }
        refusals.orders += UInt64(refused.count)
        for node in refused { recordLimited("order-refused", of: node) }
        await keep(taken, isOurs: false, now: now)
    }

    /// Applies orders and admissions that a member has sent directly. The driver has verified them.
    func learn(_ statements: [Statement], from bearer: NodeID) async {
        let now = WallClock.trustedNow()
        var taken: [Order] = []
        for case .order(let order) in statements {
            switch member?.orders.take(order, isVerified: true, now: now) {
            case .taken?, .ended?: taken.append(order)
            case .known?, .refused?, nil: continue
            }
        }
        await keep(taken, isOurs: false, now: now)
        for case .admission(let admission) in statements { await take(admission, from: bearer) }
    }

    // MARK: Members

    /// An admission carries its own signatures, so any member may send it.
    private func take(_ admission: Admission, from origin: NodeID) async {
        guard var book = member?.book else { return }
        switch book.take(admission) {
        case .known: return
        case .refused:
            refusals.admissions += 1
            return recordLimited("admission-refused", of: origin)
        case .taken: break
        }
        // If the write fails, the members send the admission again after a restart.
        let isCurrent = book.admission(of: admission.node) == admission
        _ = await isCurrent ? store.admit(admission) : store.keep(successor: admission)
        await apply(admission)
    }

    /// Applies a stored admission, and the evictions that follow from it.
    func apply(_ admission: Admission) async {
        let namesakes = member?.book.namesakes(admission.name) ?? []
        _ = member?.book.take(admission)
        member?.driver.keep(.admission(admission))
        for node in namesakes {
            guard let number = member?.book.eviction(of: node) else { continue }
            record("replaced", node: admission.node, fields: [("former", String(node.hex.prefix(12)))])
            await evicted(node, number: number)
        }
        if let member, member.book.isMember(admission.node), member.book.isMember(member.me) {
            await entered(admission)
        }
    }

    /// Connects to a new member, and confirms the new member list to all.
    private func entered(_ admission: Admission) async {
        _ = member?.directory.take(admission.introduction)
        record("admitted", node: admission.node)
        if admission.node != member?.me { member?.linked.expect(admission.node, now: WallClock.now()) }
        updateDriver()
        introduce()
        await publishLoad()
        await updateAvailability(of: admission.node)
    }

    private func introduced(_ fact: MemberFact) async {
        if member?.introductions.admits(from: fact.introduction.node, orKeeps: fact) == true {
            await take(fact)
        }
    }

    /// Applies the updates that were delayed in the last second.
    func takeIntroductions() async {
        for fact in member?.introductions.tick() ?? []
        where member?.book.isMember(fact.introduction.node) == true {
            await introduced(fact)
        }
    }

    private func take(_ fact: MemberFact) async {
        let node = fact.introduction.node
        guard let me = member?.me else { return }
        let before = member?.abilities.updateValue(fact.abilities, forKey: node)
        updateRoster()
        // The member may be dead at this node's next start.
        if before != fact.abilities { _ = await store.persist(fact.abilities, of: node) }
        handle(clones: .reported(fact.clones, by: node))
        if member?.directory.take(fact.introduction) == true {
            if let introduction = member?.directory.introduction(of: node) {
                _ = await store.introduce(introduction)
            }
            updateDriver()
            introduce()
        }
        // The member has retired its old key.
        if let newest = member?.directory.introduction(of: node)?.link.serial, fact.oldestSerial >= newest,
            member?.directory.keys.accepted(of: node).count ?? 0 > 1
        {
            member?.directory.confirmed(node)
            updateDriver()
        }
        await handle(rotation: .confirmed(serial: fact.confirmed[me] ?? 0, by: node))
    }

    /// A member has sent a new address over its own authenticated link. It cannot publish the address as a
    /// fact before it gets a reply there.
    func moved(_ node: NodeID, to contact: LinkContact) async {
        guard let known = member?.directory.introduction(of: node), known.contact != contact,
            // It repeats the address every second, so none needs to be kept.
            member?.introductions.admits(from: node) == true
        else { return }
        let introduction = Introduction(link: known.link, contact: contact)
        guard member?.directory.take(introduction) == true else { return }
        _ = await store.introduce(introduction)
        recordLimited("moved", of: node, fields: [("to", Self.place(contact))])
        updateDriver()
    }

    static func place(_ contact: LinkContact) -> String {
        "\(SocketEndpoint(address: contact.address, port: contact.controlPort))"
    }

    func evict(_ node: NodeID, number: UInt64) async {
        if member?.book.evict(node, number: number) == true { await evicted(node, number: number) }
    }

    private func evicted(_ node: NodeID, number: UInt64) async {
        let link = member?.directory.introduction(of: node) ?? member?.evictedLinks[node]
        member?.evictedLinks[node] = link
        _ = await store.evict(node, number: number, link: link)
        record("evicted", node: node)
        member?.directory.forget(node)
        handle(clones: .evicted(node))
        member?.abilities[node] = nil
        member?.states[node] = nil
        member?.linked.forget(node)
        member?.withoutBulk.remove(node)
        if node == member?.me {
            handle(.ended(.evicted))
            member?.driver.stop()
            return
        }
        updateDriver()
        await publishLoad()
        await set(.evicted, of: node)
        await takeFreedKeys()
        await handle(rotation: .evicted(node))
    }

    /// A link key belongs to the first member that claims it. After an eviction, a claim that was refused may
    /// be valid.
    private func takeFreedKeys() async {
        for said in await member?.driver.all(MemberFact.self) ?? []
        where said.value.introduction.node == said.origin && said.origin != member?.me {
            await introduced(said.value)
        }
    }
}
