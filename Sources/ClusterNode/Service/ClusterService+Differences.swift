import AdminProtocol
import MailValues
import Membership
import NodeConfiguration

/// Members that are set up differently: a client would be accepted by one of them and refused by another.
extension ClusterService {
    /// The configuration sections that differ from this node's, and on which members.
    func differences(_ loads: [NodeID: MemberLoad]) -> [(section: Int, members: [String])] {
        guard let member else { return [] }
        let own = hostLoad.sections
        var members: [Int: [String]] = [:]
        for (node, load) in loads where node != member.me && member.book.isMember(node) {
            for section in SharedSections.differences(own, load.sections) {
                members[section, default: []].append(name(of: node))
            }
        }
        return members.sorted { $0.key < $1.key }.map { ($0.key, $0.value.sorted()) }
    }

    func differenceProblem(_ loads: [NodeID: MemberLoad]) -> NodeStatus.Problem? {
        let differences = differences(loads).filter { SharedSections.decisive.contains($0.section) }
        guard !differences.isEmpty else { return nil }
        return .init(
            .degraded, "the configuration differs between members: \(Self.summary(differences))",
            advice:
                "make these sections, and the files that they name, the same on all members; then `chappe reload`"
        )
    }

    package static func summary(_ differences: [(section: Int, members: [String])]) -> String {
        differences.map { difference in
            let name =
                difference.section < SharedSections.names.count
                ? SharedSections.names[difference.section] : "a section of a newer version"
            return "`\(name)` (not as on \(difference.members.joined(separator: ", ")))"
        }.joined(separator: ", ")
    }
}
