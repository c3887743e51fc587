/// Marks a problem that only a person can end. It is counted in a metric, and the postmaster gets one mail about it.
///
/// The text of a problem changes with counts and times, so the kind and the subjects identify it.
package struct Alert: Codable, Hashable, Sendable {
    /// The raw values are metric labels, and are stored.
    package enum Kind: String, Codable, Sendable, CaseIterable {
        case memberDown = "member_down"
        case etcd, delegation, customers, certificate
        case heldMail = "held_mail"
        case waitingMail = "waiting_mail"
        case sourceAddress = "source_address"
        case configuration
        case tenantWatch = "tenant_watch"
        case webhook
        /// Any other fault of one node.
        case node

        /// Whether members that report the same subject mean the same problem.
        package var isClusterWide: Bool {
            switch self {
            case .memberDown, .etcd, .delegation, .customers, .certificate, .tenantWatch, .webhook: true
            case .heldMail, .waitingMail, .sourceAddress, .configuration, .node: false
            }
        }
    }

    package var kind: Kind
    /// Tell problems of one kind apart, such as the names of members. A new subject causes a new mail.
    package var subjects: [String]

    package init(_ kind: Kind, about subjects: [String] = []) {
        (self.kind, self.subjects) = (kind, subjects)
    }
}

extension NodeStatus.Problem {
    /// The same problem with an alert.
    package func alerting(_ kind: Alert.Kind, about subjects: [String] = []) -> Self {
        var problem = self
        problem.alert = Alert(kind, about: subjects)
        return problem
    }
}
