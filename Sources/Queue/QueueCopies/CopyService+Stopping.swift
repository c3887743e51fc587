package import AdminProtocol
import ClusterInterface
package import MailValues
import Synchronization

/// Finds the mail that would be on no running member if this node stopped.
extension CopyService {
    /// - Parameter drained: Members that may stop at the same time.
    package func stopFindings(drained: Set<NodeID>) -> [Checkup.Finding] {
        let holdings = holder.holdings
        let holders = store.state.withLock { $0.links.filter(\.hasCopies).map(\.holder) }
        let partners = drained.intersection(holders + holdings.map(\.owner)).map(context.name(of:)).sorted()
        return holdings.compactMap(stopFinding)
            + partners.map {
                .init(
                    .critical,
                    "some mail is only on this node and on \($0), which is drained and may stop too",
                    advice: "stop one member at a time, or run `chappe undrain` on \($0)")
            }
    }

    private func stopFinding(_ holding: CopyHolder.Holding) -> Checkup.Finding? {
        let owner = context.member(holding.owner)
        guard let owner, owner.isAlive else {
            let name = holding.isTakenOver ? nil : owner?.name
            return .init(
                .critical, lastCopies(holding),
                advice: name.map(Self.advice(forAbsent:)) ?? "try again in a minute")
        }
        // † An owner that was restored or wiped is running, but may no longer have this mail.
        guard !holding.isConfirmed else { return nil }
        return .init(
            .critical, lastCopies(holding, because: "has not confirmed that it still has the mail"),
            advice: "try again in a minute; if that does not help, see `chappe status` on \(owner.name)")
    }

    func name(of holding: CopyHolder.Holding) -> String {
        context.member(holding.owner)?.name ?? "a former member"
    }

    func lastCopies(_ holding: CopyHolder.Holding, because reason: String = "is not running") -> String {
        "\(context.cluster.ownMember.name) may have the last \(holding.count == 1 ? "copy" : "copies") of "
            + "\(holding.count.counted("message")) of \(name(of: holding)), which \(reason)"
    }
}
