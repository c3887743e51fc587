import AdminProtocol
import ClusterInterface
import ClusterSharing
import MailValues

/// Lets `chappe force-leave` release the copies that an eviction would make held mail.
///
/// The release comes before the eviction, so the messages never get that hold, and keep all their other holds.
extension CopyService {
    private static let (doubtfulCall, releaseCall) = ("copies/doubtful", "copies/release")

    func answerReleaseCalls() {
        for call in [Self.doubtfulCall, Self.releaseCall] {
            context.cluster.answer(call, to: String.self) { [weak self] name in
                guard let self else { return 0 }
                for owner in holder.owners where context.name(of: owner) == name {
                    await holder.question(owner)
                }
                return doubtfulCopies(of: name, releasing: call == Self.releaseCall)
            }
        }
    }

    func doubtfulCopies(of name: String, releasing: Bool) -> Int {
        guard let holding = holder.holdings.first(where: { context.name(of: $0.owner) == name }) else {
            return 0
        }
        if releasing {
            holder.release(holding.owner)
            context.record("copies-released", about: holding.owner, count: holding.stale)
        }
        return holding.stale
    }

    var releaseOperations: [AdminOperation] {
        [
            Routes.doubtfulCopies.answer {
                try await self.askHolders(Self.doubtfulCall, about: $0.required("node"))
            },
            Routes.releaseCopies.answerBody { release, _ in
                await self.askHolders(Self.releaseCall, about: release.node)
            },
        ]
    }

    private func askHolders(_ call: String, about name: String) async -> DoubtfulCopies {
        let all = await context.cluster.askAll(call, name, for: Int.self)
        let counts = all.answers.filter { $0.answer > 0 }.map { ($0.member, min($0.answer, Int(Int32.max))) }
        return DoubtfulCopies(
            holders: Dictionary(counts) { $1 }, unanswered: all.unanswered.filter { $0.key != name })
    }
}
