import ClusterInterface
import ClusterSharing
import ClusterSimulation
import HandoverProtocol
import MailValues
import QueueCopies
import QueueEngine
import SMTPProtocol
import Synchronization

/// Runs the copies with `require` under loss, partitions, freezes and crashes, and with lost and restored disks.
///
/// The seed chooses each step, in place of `CopyService`, and whether etcd, a majority or only an eviction allows a
/// take-over. A disk is lost only while all mail has its copy. At each step, it checks that the loss of an
/// owner would lose no mail either. At the end one member fails, and its mail must not wait for a person.
package final class CopyWorld {
    package struct Counts: Equatable, Sendable {
        package var accepted = 0
        /// Each of them was delivered by a node whose holder had not heard of that yet.
        package var duplicates = 0
        /// Calls that arrived before an earlier one.
        package var reordered = 0
    }

    private static let stepCount = 250
    private static let outageSeconds = 15
    private static let mailbox = Mailbox(localPart: "anna", domain: Domain("example.org"))

    private let seed: UInt64
    private let network = CallNetwork()
    private let surroundings = CopyMember.Surroundings()
    private let terms: TakeOverTerms
    private let acknowledged = Acknowledged()
    private let all: [MemberIdentity]
    private var identities: [MemberIdentity]
    private var chance: Chance
    private var members: [CopyMember] = []
    private var cutOff: Set<NodeID> = []
    /// They are cut off, and take no steps.
    private var frozen: Set<NodeID> = []
    private var snapshots: [NodeID: SimulatedDisk.Contents] = [:]
    private var held: Set<QueueID> = []
    /// Who has delivered a message, while its holder may not know.
    private var unreported: [QueueID: NodeID] = [:]
    private var delivered: Set<QueueID> = []
    /// Their end was lost on its way to the holder.
    private var excused: Set<QueueID> = []
    /// The node that accepted a message, until the message is delivered or taken over, or a disk is lost.
    private var firstOwners: [QueueID: NodeID] = [:]
    private var (step, serial, duplicates, reordered) = (0, UInt64(0), 0, 0)

    private final class Acknowledged: Sendable {
        let ids = Mutex<Set<QueueID>>([])
    }

    package init(nodeCount: Int, seed: UInt64) {
        (self.seed, chance, identities) = (seed, Chance(seed: seed), MemberIdentity.simulated(nodeCount))
        all = identities
        let mode = nodeCount < 3 ? seed % 2 : seed % 3
        terms = TakeOverTerms(patience: mode == 1 ? nil : .seconds(5), usesEtcd: mode == 0)
    }

    package func run() async throws -> Counts {
        defer { network.members.withLock { $0 = [:] } }
        members = try identities.map { try start($0, on: SimulatedDisk()) }
        try await settle()
        while step < Self.stepCount {
            setFaults()
            try await act(pick(members.indices))
            try checkRights()
            try checkCopies()
            step += 1
        }
        try await settle()
        if terms.patience != nil, members.count > 2 { try await checkOutage() }
        for member in members { for id in member.deliverable { try deliver(id, at: member) } }
        try await settle()
        let (accepted, kept) = (acknowledged.ids.withLock { $0 }, members.flatMap(\.queue))
        try check(accepted.subtracting(delivered).isSubset(of: kept.map(\.id)), "an accepted message is lost")
        try check(kept.allSatisfy { !$0.holds.isEmpty }, "a message is never delivered")
        let copies = members.reduce(0) { $0 + $1.service.counts.held }
        try check(copies == kept.count || members.count == 1, "\(kept.count) messages have \(copies) copies")
        return Counts(accepted: accepted.count, duplicates: duplicates, reordered: reordered)
    }

    private func start(
        _ identity: MemberIdentity, on disk: SimulatedDisk, restore: UInt64 = 0
    ) throws -> CopyMember {
        serial += 1
        let member = try CopyMember(
            network.roster(of: identity, among: identities, isCut: isCut), on: disk, restore: restore,
            terms: terms, life: serial, surroundings
        ) {
            [network] in network.now.withLock { $0 }
        }
        for gone in all where !identities.contains(gone) {
            member.service.member(gone.id, is: .evicted)
        }
        network.members.withLock { $0[identity.id] = member.cluster }
        return member
    }

    private func act(_ index: Int) async throws {
        let member = members[index]
        switch pick(0..<100) {
        case 0...2: cutOff = Set(identities.map(\.id).filter { _ in pick(0..<3) == 0 })
        case 3...4: frozen = [member.identity.id]
        case 5...8: (cutOff, frozen) = ([], [])
        case 9...11: members[index] = try start(member.identity, on: member.disk, restore: member.restore)
        case 12...13: snapshots[member.identity.id] = member.disk.contents
        case 14: try await destroy(index)
        case 15...26: network.now.withLock { [time = pick(0..<3000)] in $0 = $0 + .milliseconds(time) }
        case _ where frozen.contains(member.identity.id): break
        case 27...44: await accept(at: member)
        case 45...54:
            if let id = member.deliverable.randomElement(using: &chance) { try deliver(id, at: member) }
        case 55...64:
            member.cluster.update(network.roster(of: member.identity, among: identities, isCut: isCut))
        case 65...69: await member.stepMembers()
        case 70...73: try await overlapCalls(at: member)
        default: await work(at: member, share: 2)
        }
    }

    private func work(at member: CopyMember, share: Int) async {
        for other in all.map(\.id) {
            for _ in 0..<4 where pick(0..<share) == 0 { _ = await member.service.step(toHolder: other) }
            for _ in 0..<2 where pick(0..<share) == 0 { _ = await member.service.step(aboutOwner: other) }
        }
    }

    /// Mail arrives and leaves while batches are in flight. They arrive in any order, and a lost one after its successors.
    private func overlapCalls(at member: CopyMember) async throws {
        await accept(at: member, sends: false)
        for holder in identities.map(\.id) {
            var actions = 4
            network.lostWrite.withLock { $0 = nil }
            try await member.service.stepWithWindow(toHolder: holder) { count in
                try checkRights()
                try checkCopies()
                guard actions > 0, pick(0..<4) > 0 else {
                    let place = pick(0..<count)
                    if place > 0 { reordered += 1 }
                    return place
                }
                actions -= 1
                network.now.withLock { $0 = $0 + .milliseconds(10) }
                if pick(0..<2) == 0, let id = member.deliverable.last {
                    try deliver(id, at: member)
                } else {
                    await accept(at: member, sends: false)
                }
                return nil
            }
            guard let late = network.lostWrite.withLock({ $0 }), !isCut(member.identity.id, holder) else {
                continue
            }
            network.framesLeft.withLock { $0[[member.identity.id, holder]] = nil }
            for _ in 0..<2 { _ = await member.service.step(toHolder: holder) }
            _ = try? await member.cluster.call(CallLimits.urgentName, on: holder, late, timeout: .seconds(60))
        }
    }

    private func accept(at member: CopyMember, sends: Bool = true) async {
        serial += 1
        let id = QueueID(high: 1, low: serial)
        firstOwners[id] = member.identity.id
        var envelope = Envelope(
            id: id, acceptedAt: Timestamp(seconds: 0), reversePath: .null,
            recipients: [Recipient(mailbox: Self.mailbox)],
            sizeOctets: 1, origin: Envelope.Origin(listener: "mx"))
        if pick(0..<6) == 0 {
            envelope.add(Envelope.Hold(by: "quarantine", reason: "test", since: envelope.acceptedAt))
            held.insert(id)
        }
        member.service.store.commit(
            [.accept(NewMessage(envelope: envelope, content: [[1]]))], lane: member.disk
        ) {
            [acknowledged, weak member, envelope] result in
            guard case .success = result else { return }
            acknowledged.ids.withLock { _ = $0.insert(id) }
            member?.schedule(envelope, content: [])
        }
        if sends, pick(0..<4) > 0 {
            for other in identities { _ = await member.service.step(toHolder: other.id) }
        }
    }

    private func deliver(_ id: QueueID, at member: CopyMember) throws {
        try check(!held.contains(id), "a held message is delivered")
        try check(member.disk.contents.pieces[id] == [1], "a message has other content")
        if !delivered.insert(id).inserted, acknowledged.ids.withLock({ $0.contains(id) }) {
            try check(
                unreported[id] != nil || excused.contains(id), "a message is delivered twice without a cause")
            duplicates += 1
        }
        unreported[id] = member.identity.id
        member.scheduled.withLock { _ = $0.remove(id) }
        member.service.store.commitWithoutWaiting([.remove(id, chunkCount: 0, recipientCount: 1)])
    }

    /// Restores an old disk, or evicts a member whose disk is gone.
    private func destroy(_ index: Int) async throws {
        try await settle()
        let old = members[index]
        for _ in 0..<pick(0..<4) { await accept(at: old) }
        firstOwners = [:]
        if var contents = snapshots[old.identity.id], pick(0..<2) == 0 {
            for id in contents.envelopes.keys where contents.envelopes[id]?.drop == nil {
                contents.envelopes[id]?.add(
                    Envelope.Hold(by: "doubt", reason: "restore", since: Timestamp(seconds: 0)))
            }
            members[index] = try start(old.identity, on: SimulatedDisk(contents), restore: serial + 1)
        } else if members.count > (terms.usesEtcd || terms.patience == nil ? 2 : 3),
            members.count == all.count
        {
            // Two members without etcd have no majority.
            members.remove(at: index)
            identities.removeAll { $0 == old.identity }
            network.members.withLock { $0[old.identity.id] = nil }
            for member in members {
                member.cluster.update(network.roster(of: member.identity, among: identities, isCut: isCut))
                member.service.member(old.identity.id, is: .evicted)
            }
        }
    }

    /// One member falls silent, and the others may restart, as after a loss of power.
    private func checkOutage() async throws {
        let lost = pick(members)
        for _ in 0..<3 { await accept(at: lost) }
        try await settle()
        // A restored member may hold an old version of a message. That waits for a person already, and replaces its copy.
        let restored = members.flatMap(\.queue).filter { $0.holds.contains { $0.reason == "restore" } }
        let mail = Set(members.flatMap(\.deliverable)).subtracting(restored.map(\.id))
        frozen = [lost.identity.id]
        for other in identities.map(\.id) where other != lost.identity.id {
            network.framesLeft.withLock { $0[[other, lost.identity.id]] = 0 }
        }
        for second in 0..<Self.outageSeconds {
            for (index, old) in members.enumerated() where old !== lost {
                if second < 7, pick(0..<7) == 0 {
                    members[index] = try start(old.identity, on: old.disk, restore: old.restore)
                }
                members[index].cluster.update(
                    network.roster(of: old.identity, among: identities, isCut: isCut))
                await members[index].stepMembers()
                await work(at: members[index], share: 1)
                try checkRights()
            }
            network.now.withLock { $0 = $0 + .seconds(1) }
        }
        if let id = mail.subtracting(members.filter { $0 !== lost }.flatMap(\.deliverable)).min() {
            let places = members.map { $0.describe(id) }.joined(separator: "; ")
            try check(false, "mail waits for a person after the loss of \(lost.identity.name): \(places)")
        }
        try await settle()
    }

    private func checkRights() throws {
        let accepted = acknowledged.ids.withLock { $0 }
        var seen: Set<QueueID> = []
        for member in members {
            for id in member.deliverable where accepted.contains(id) {
                try check(seen.insert(id).inserted, "two members may deliver one message")
            }
        }
        for (id, node) in unreported
        where members.first(where: { $0.identity.id == node })?.service.hasHolder(id) != true {
            unreported[id] = nil
            if members.contains(where: { $0.disk.envelope(id) != nil || $0.service.isTakingOver(id) }) {
                excused.insert(id)
            }
        }
    }

    private func checkCopies() throws {
        let accepted = acknowledged.ids.withLock { $0 }
        for (id, owner) in firstOwners where accepted.contains(id) {
            let others = members.filter { $0.identity.id != owner }
            if delivered.contains(id) || others.contains(where: { $0.disk.envelope(id) != nil }) {
                firstOwners[id] = nil
            } else {
                try check(
                    others.contains { $0.service.hasCopy(of: id) || $0.service.hasVoidCopy(of: id) },
                    "a copy is dropped before its successor is synced")
            }
        }
    }

    private func setFaults() {
        let withoutEtcd = cutOff.union(identities.map(\.id).filter { _ in pick(0..<8) == 0 })
        surroundings.withoutEtcd.withLock { $0 = withoutEtcd }
        for member in members {
            let from = member.identity.id
            for to in identities.map(\.id) {
                let count = isCut(from, to) ? 0 : pick(0..<12) == 0 ? pick(0..<3) : nil
                network.framesLeft.withLock { $0[[from, to]] = count }
            }
        }
    }

    /// Ends all faults, and lets each member finish its work.
    private func settle() async throws {
        (cutOff, frozen) = ([], [])
        network.framesLeft.withLock { $0 = [:] }
        surroundings.withoutEtcd.withLock { $0 = [] }
        for member in members {
            member.cluster.update(network.roster(of: member.identity, among: identities, isCut: isCut))
        }
        for round in 0..<20 {
            for member in members {
                await member.stepMembers()
                await work(at: member, share: 1)
                try checkRights()
                try checkCopies()
            }
            network.now.withLock { $0 = $0 + .seconds(1) }
            let counts = members.map(\.service.counts)
            let queued = members.flatMap(\.queue).map(\.id)
            if round > 1, counts.allSatisfy({ $0.uncopied == 0 }),
                counts.reduce(0, { $0 + $1.held }) == queued.count,
                queued.allSatisfy({ id in members.contains { $0.service.hasCopy(of: id) } })
            {
                return
            }
        }
        try check(false, "some mail stays without a copy, or a copy without its message")
    }

    private func isCut(_ from: NodeID, _ to: NodeID) -> Bool {
        from != to
            && (cutOff.contains(from) != cutOff.contains(to) || frozen.contains(from) || frozen.contains(to))
    }

    private func pick<Choice>(_ choices: some Collection<Choice>) -> Choice {
        choices.randomElement(using: &chance)!
    }

    private func check(_ holds: Bool, _ problem: String) throws {
        if !holds { throw SharingWorld.Violation(description: "seed \(seed), step \(step): \(problem)") }
    }
}
