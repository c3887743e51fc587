package import AdminProtocol
import ClusterInterface
import ClusterSharing
import MailValues
import Membership

/// Asks the voters whom they reach, because a link between two of them can be broken.
extension ClusterService {
    /// The ids of the living voters, with the one that answers.
    private struct Reach: Codable, Sendable {
        var direct: [String]
        var onDetour: [String]
    }

    private static let reachCall = "node/reach"
    private static let reachTimeout = Duration.seconds(2)

    func answerReachCalls() {
        sharing.allowWitnesses(toCall: Self.reachCall)
        sharing.answer(Self.reachCall, to: Bool.self) { [weak sharing] _ in
            let living = sharing?.voters.filter(\.isAlive) ?? []
            return Reach(
                direct: living.filter { !$0.isOnDetour }.map(\.id.hex),
                onDetour: living.filter(\.isOnDetour).map(\.id.hex))
        }
    }

    /// Why other members would lose their contact if this node left.
    package func detourObstacle() async -> AdminProblem? { await remainingVoters().leaveObstacle }

    func remainingVoters() async -> RemainingVoters {
        let own = sharing.ownMember.id
        var voters = RemainingVoters(others: sharing.voters.filter { $0.id != own })
        voters.sick = Set(
            await member?.driver.all(MemberLoad.self).filter(\.value.isSick).map(\.origin) ?? [])
        let all =
            await sharing.answers(
                of: voters.others.filter(\.isAlive), to: Self.reachCall, Array("true".utf8),
                timeout: Self.reachTimeout
            ) as MemberAnswers<Reach>
        for (name, reach) in all.answers {
            voters.reach[name] = Set(reach.direct.compactMap { NodeID(hex: $0) })
            voters.detours[name] = Set(reach.onDetour.compactMap { NodeID(hex: $0) })
        }
        return voters
    }
}
