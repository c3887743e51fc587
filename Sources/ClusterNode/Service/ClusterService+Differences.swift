import AdminProtocol
import MailValues
import Membership
import NodeConfiguration

/// Members that are set up differently: a client would be accepted by one of them and refused by another.
extension ClusterService {
    /// The configuration sections that differ from this node's, and on which members. Version 0.1.0 reports
    /// no sections.
    func differences(_ loads: [NodeID: MemberLoad]) -> [(section: Int, members: [String])] {
        guard let member else { return [] }
        let own = hostLoad.sections
        return own.indices.compactMap { section in
            let others = loads.filter { node, load in
                node != member.me && member.book.isMember(node) && section < load.sections.count
                    && load.sections[section] != own[section]
            }
            return others.isEmpty ? nil : (section, others.keys.map(name).sorted())
        }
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
