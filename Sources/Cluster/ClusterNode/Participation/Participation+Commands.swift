import AdminProtocol

/// Which of the operator's commands the node can carry out in its state.
extension Participation {
    /// Throws unless this node can pass an order on to the members.
    func checkCommand() throws(AdminProblem) {
        guard !isEvicted else {
            throw AdminProblem(
                .refused, "this node was evicted: no member would accept the order from it",
                advice: "run the command on a member")
        }
        guard !hasLeft else {
            throw AdminProblem(
                .refused, "this node has left its cluster: no member would accept the order from it",
                advice: "run the command on a member")
        }
        guard let condition else {
            throw AdminProblem(
                .refused, "this node is in no cluster, so no operator's key is known here",
                advice: "`chappe init` creates a cluster with this node as its first member")
        }
        guard case .ended(let end) = condition else { return }
        throw AdminProblem(
            .unavailable, "this node is not active in its cluster: \(end)", advice: "restart the node")
    }

    /// Why the queue may be delivered by another node, or another process with this node's key, too; nil: it surely is this
    /// node's own.
    func departureDoubt(isCloneSeen: Bool) throws(AdminProblem) -> String? {
        guard let condition else {
            guard isEvicted else {
                throw Self.outAlready(hasLeft ? "has left its cluster" : "is in no cluster")
            }
            return "the cluster had evicted this node"
        }
        switch condition {
        case .active: return isCloneSeen ? "another process has this node's key" : nil
        case .starting: return "no member had confirmed that this machine is not a copy"
        case .storeIsOld: return "this node's data was restored from an older copy"
        case .ended(.evicted): return "the cluster had evicted this node"
        case .ended: return "this node was no longer active in its cluster"
        case .left: throw Self.outAlready("has left its cluster")
        }
    }

    private static func outAlready(_ what: String) -> AdminProblem {
        AdminProblem(
            .refused, "this node \(what)", advice: "`chappe init` creates a cluster, `chappe join` joins one")
    }

    /// Why this node can give its mail to nobody, whoever is there; nil: it may try.
    ///
    /// † What a node in quarantine holds may have been delivered by another life of it: another node would deliver it once more,
    /// and nobody would count that.
    func leaveObstacle(isDeaf: Bool) -> AdminProblem? {
        guard let condition else { return isEvicted ? Self.evicted : nil }
        switch condition {
        case .active, .left: return nil
        case .starting: return isDeaf ? Self.deaf : nil
        case .storeIsOld: return Self.old
        case .ended(.evicted): return Self.evicted
        case .ended(let end):
            return AdminProblem(
                .refused, "this node is not in its cluster any more: \(end)", advice: "restart it")
        }
    }

    private static let evicted = AdminProblem(
        .refused, "this node was evicted from its cluster, and no member accepts mail from it",
        advice: "`chappe join` again, then `chappe leave`; or stop it")
    private static let deaf = AdminProblem(
        .refused, "\(deafness): it cannot hand over its mail", advice: "`chappe status` shows what to check")
    private static let old = AdminProblem(
        .refused,
        "this node's data was restored from an older copy: its mail may have been delivered since, and another node "
            + "would send it again",
        advice:
            "restart it, review the held queue, delete the delivered mail, then run `chappe leave`")
}
