import ClusterInterface
import ClusterSharing
import MailValues
import Membership

/// Asks the voters whom they reach, because a link between two of them can be broken.
extension ClusterService {
    private static let reachCall = "node/reach"
    private static let reachTimeout = Duration.seconds(2)

    func answerReachCalls() {
        sharing.allowWitnesses(toCall: Self.reachCall)
        sharing.answer(Self.reachCall, to: Bool.self) { [weak sharing] _ in
            sharing?.voters.filter(\.isAlive).map(\.id.hex) ?? []
        }
    }

    func remainingVoters() async -> RemainingVoters {
        let own = sharing.ownMember.id
        var voters = RemainingVoters(others: sharing.voters.filter { $0.id != own })
        voters.sick = Set(
            await member?.driver.all(MemberLoad.self).filter(\.value.isSick).map(\.origin) ?? [])
        let all =
            await sharing.answers(
                of: voters.others.filter(\.isAlive), to: Self.reachCall, Array("true".utf8),
                timeout: Self.reachTimeout
            ) as MemberAnswers<[String]>
        for (name, ids) in all.answers { voters.reach[name] = Set(ids.compactMap { NodeID(hex: $0) }) }
        return voters
    }
}
