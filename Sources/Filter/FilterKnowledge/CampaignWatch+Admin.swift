package import AdminProtocol
import Campaigns
import ClusterInterface
import ClusterSharing
import Delivery
import FilterValues
import MailValues
import ReplicatedFacts

extension CampaignWatch {
    private static let dropCall = "campaigns/drop"
    private static let dropTimeout = Duration.seconds(50)

    /// Deletes a campaign's held mail on all members. A member that does not answer deletes it when it is back.
    package func drop(_ request: CampaignDrop) async throws(AdminProblem) -> CampaignDrop.Answer {
        guard let record = Self.record(of: request, by: cluster.ownMember, knowledge) else {
            throw AdminProblem(.badRequest, "the fingerprint is malformed")
        }
        // The calls come first, so that they count all deleted messages.
        let all = await cluster.askAll(Self.dropCall, request, for: Int.self, timeout: Self.dropTimeout)
        if let failure = await drops.keep(record) {
            throw AdminProblem(
                .unavailable, "the drop could not be stored: \(failure)",
                advice: "see `chappe status`, then run the command again")
        }
        return CampaignDrop.Answer(
            deleted: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 }, unanswered: all.unanswered
        )
    }

    func answerDrops() {
        cluster.answerCaller(Self.dropCall, to: CampaignDrop.self) {
            [drops, knowledge] request, caller -> Int in
            guard let record = Self.record(of: request, by: caller, knowledge) else {
                throw CallFailure("the fingerprint is malformed")
            }
            return try await drops.deleteHeld(record).changed
        }
    }

    private static func record(
        of request: CampaignDrop, by member: MemberIdentity, _ knowledge: SharedKnowledge
    ) -> DropRecord? {
        Fingerprint(request.fingerprint).map {
            var record = DropRecord(
                fingerprint: $0, by: request.by ?? "operator", reason: request.reason,
                at: knowledge.clock().wall, basis: knowledge.basis(ofCampaign: $0),
                revokedAt: knowledge.lastRevocation(ofCampaign: $0))
            record.member = member.name
            return record
        }
    }

    /// The line of `chappe status` about campaigns that no operator has ordered.
    package var problems: [NodeStatus.Problem] {
        let count = knowledge.campaigns().count { $0.order == nil && knowledge.isInForce($0.fingerprint) }
        guard count > 0 else { return [] }
        let subject = count.counted("recognised campaign holds", "recognised campaigns hold")
        return [
            .init(
                .ok, "\(subject) mail, which is delivered later unless you drop it",
                advice: "`chappe campaign ls`")
        ]
    }
}
