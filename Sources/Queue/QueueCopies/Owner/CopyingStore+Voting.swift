import Agreement
import ClusterInterface
import MailValues
import Timers

/// How an owner ends a term whose holder has not answered.
extension CopyingStore {
    /// During a vote, the owner asks a living holder again after at least this time.
    static let requestInterval = Duration.seconds(1)

    /// Asks the cluster for the verdict, and keeps asking the holder to void the term. Returns nil if the holder has answered.
    ///
    /// † On a slow disk, a vote can take longer than the holder waits. The holder may be reached sooner, such as on a detour.
    func vote(_ index: Int) async -> Verdict? {
        let (holder, term) = link(index) { ($0.holder, $0.term.record.term) }
        let begun = context.uptime()
        let verdict = await withTaskGroup(of: Verdict?.self) { group in
            group.addTask { [self] in
                let wish = TermVerdict(term: term, isTakenOver: false)
                return await host?.verdict(on: wish, about: holder, usesEtcd: terms.usesEtcd)
            }
            group.addTask { [self] in
                await repeatVoid(index, after: begun)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        return link(index) { $0.term.record.term == term && !$0.term.isTakenOver } ? verdict : nil
    }

    /// Returns when the holder has answered, or the task is cancelled.
    private func repeatVoid(_ index: Int, after begun: Timestamp) async {
        var askedAt = begun
        func isDue() -> Bool {
            context.uptime() >= askedAt + Self.requestInterval && link(index, \.term.state) == .voiding
                && context.member(link(index, \.holder))?.isAlive == true
        }
        while await ticks.wait(until: isDue), !Task.isCancelled, (try? await voidAtHolder(index)) == nil {
            askedAt = context.uptime()
        }
    }
}
