import ClusterInterface
import ClusterSharing
import FilterValues
import GossipTransport
import MailValues
import Membership

extension ClusterService {
    /// Passes the current members to `sharing`, and tells the transport which of them need a detour.
    func updateRoster() {
        guard let member, !member.hasEnded else { return }
        let names = member.book.names(departed: member.gone)
        var roster = SharedCluster.Roster(id: member.me, name: names[member.me] ?? settings.name)
        roster.own.isWitness = member.isWitness
        roster.witnesses = member.book.members.filter(member.book.isWitness)
        let others = member.others.sorted().map { node in
            let (state, hasWay) = (member.states[node], member.linked.contains(node) || member.reaches(node))
            var other = MemberIdentity(
                id: node, name: names[node] ?? "\(node)", isAlive: hasWay && state?.isPresent == true,
                isUnlinked: !hasWay && (state == .alive || state == .draining),
                isWitness: member.book.isWitness(node))
            (other.isOnDetour, other.isParked) = (member.detours[node] != nil, state == .parked)
            return other
        }
        roster.others = others.filter { member.sharesMail(with: $0.id) }
        roster.votingOnly = others.filter {
            !member.sharesMail(with: $0.id) && !member.history.absent.contains($0.id)
        }
        for successor in member.book.successors.values {
            roster.predecessors[successor.node] = Set(successor.succession?.predecessors ?? []).subtracting(
                member.book.members)
        }
        roster.older = member.others.filter { member.abilities[$0]?.contains(.sharing) == false }
        roster.withoutAgreement = member.others.filter { member.abilities[$0]?.contains(.agreement) != true }
        roster.admitted = member.others.subtracting(member.history.absent).filter(member.sharesMail).union([
            member.me
        ])
        roster.departed = member.gone.union(member.history.absent).union(member.book.formerMembers)
        roster.place = member.directory.introduction(of: member.me)?.contact.map {
            ("\(member.book.cluster)", $0.address)
        }
        roster.send = { [transport = member.driver.transport] in transport.send($0, to: $1, on: .bulk) }
        sharing.update(roster)
        // Version 0.3.0 knows no detours.
        let able = member.others.subtracting(roster.withoutAgreement).filter {
            member.states[$0]?.isPresent == true
        }
        let middles = able.filter(member.reachesDirectly)
        member.driver.transport.setDetours(to: able.subtracting(middles), through: middles)
    }
}
