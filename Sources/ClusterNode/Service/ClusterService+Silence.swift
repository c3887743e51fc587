import AdminProtocol
import MailValues
import Membership

/// Which members this node does not hear, and what that says about the node itself.
extension ClusterService {
    /// Members that are expected to answer, and do not.
    func silentMembers() async -> Set<NodeID> {
        guard let member else { return [] }
        var silent: Set<NodeID> = []
        for node in member.book.members where node != member.me {
            if await member.driver.state(of: node) == .dead { silent.insert(node) }
        }
        return silent
    }

    /// If this node hears fewer than half of all members, itself among them, it is more likely cut off than they are dead.
    func isolation(_ silent: Set<NodeID>) async -> NodeStatus.Problem? {
        guard let member else { return nil }
        var expected = 0
        for node in member.book.members {
            if await member.driver.state(of: node) != .left { expected += 1 }
        }
        guard 2 * silent.count > expected else { return nil }
        return .init(
            .degraded,
            "gets no answer from \(silent.count) of the \(expected - 1) other members "
                + "(\(silent.map(name).sorted().joined(separator: ", "))): this node is probably cut off from them",
            advice:
                "check the network and the firewall of this node, and run `chappe members` on another one; "
                + "do not evict members from here")
    }
}
