import ClusterInterface
import CustomerService
import MailValues

/// Decides whether a returning node still lacks changes of the customers that a living member has.
struct CustomerLag {
    /// Nil for a member that has not answered yet.
    private var goals: [NodeID: RelayNode.Standing?] = [:]

    /// A member's goal never rises, so that a stream of changes cannot keep the node behind.
    ///
    /// - Parameter answers: Of all living members.
    mutating func note(_ answers: [NodeID: RelayNode.Standing?]) {
        goals = answers.merging(goals.filter { answers.keys.contains($0.key) }) { new, old in
            guard var new, let old else { return new ?? old }
            new.head = min(new.head, old.head)
            return new
        }
    }

    /// - Parameter isPatient: Silent members, and delegations that a member only claims, still count.
    func isBehind(_ own: RelayNode.Standing, isPatient: Bool, isDelegate: (NodeID) -> Bool) -> Bool {
        let hasWriter = own.isLeading == true || goals.contains { $1?.isLeading == true && isDelegate($0) }
        return goals.contains { id, other in
            guard let other else { return isPatient && own.delegation > 0 && !hasWriter }
            if isPatient, other.delegation > own.delegation { return true }
            // A writer has every confirmed change, so only delegates count beside it.
            return own.delegation > 0 && other.head > own.head && (isDelegate(id) || !hasWriter)
        }
    }
}
