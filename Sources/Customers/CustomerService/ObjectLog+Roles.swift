import Agreement
import ClusterInterface
import ClusterSharing
package import MailValues
import QueueEngine
import Synchronization

/// Which members are delegates, which one writes, and which one would follow it.
extension ObjectLog {
    var roster: SharedCluster.Roster? { (cluster as? SharedCluster)?.currentRoster }

    /// A node that has left keeps the order, and must not act on it as a cluster of one.
    private var isMember: Bool { roster?.admitted.isEmpty != true }

    package func isDelegate(_ member: NodeID) -> Bool {
        isMember && delegation?.covers(member, predecessors: roster?.predecessors[member] ?? []) == true
    }

    var delegates: [MemberIdentity] { cluster.members.filter { isDelegate($0.id) } }

    /// It may be outdated.
    var appointment: Appointment? {
        let register = agreement.known(Appointment.register)
        return state.withLock { state in
            if state.appointment.octets != register.value {
                state.appointment = (register.value, Appointment(octets: register.value))
            }
            return state.appointment.value
        }
    }

    /// The member with the newest term of the delegation, or else the one that the order names. It may be down.
    package var writer: NodeID? {
        guard let delegation else { return nil }
        let stored = stored.state
        let claims = [stored.lastWriter, appointment?.claim].compactMap { $0 }
            .filter { $0.term.order == delegation.number && $0.term >= stored.promised }
        return claims.max { $0.term < $1.term }?.writer ?? delegation.writer
    }

    /// The writer works, but its changes reach this node late or not at all.
    package var isWriterUnlinked: Bool {
        let unlinked = cluster.members.filter(\.isUnlinked)
        return !unlinked.isEmpty && unlinked.contains { $0.id == writer }
    }

    /// The living delegates in the order in which they would write: the writer, its standbys, and the rest.
    var succession: [NodeID] {
        let (writer, standbys) = (writer, appointment?.holders?.standbys.compactMap { NodeID(hex: $0) } ?? [])
        func rank(_ member: NodeID) -> Int { member == writer ? 0 : standbys.contains(member) ? 1 : 2 }
        return delegates.filter(\.isAlive).map(\.id).sorted { (rank($0), $0) < (rank($1), $1) }
    }

    /// False while a member needs the writer that the order names.
    ///
    /// A new member does not vote at once, and may die before it does. That must not stop the fail-over.
    var appointsWriter: Bool {
        agreement.includesAllMembers
            || stored.state.followsAppointment
                && roster?.withoutAgreement.isDisjoint(with: cluster.livingOthers) != false
    }

    /// The member that must begin a term if there is none.
    var candidate: NodeID? { appointsWriter ? succession.first : delegation?.writer }

    var isFitToWrite: Bool { !state.withLock { $0.isLeaving } && stored.store.deliveryRefusal == nil }

    /// Whether enough members run for a writer to begin without the operator.
    var expectsWriter: Bool {
        let voters = cluster.voters
        return (agreement.includesAllMembers || stored.state.followsAppointment) && !succession.isEmpty
            && 2 * voters.count(where: \.isAlive) > voters.count
    }
}
