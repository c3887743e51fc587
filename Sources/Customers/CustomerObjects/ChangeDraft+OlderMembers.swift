import AdminProtocol

extension ObjectRecord {
    /// Release 0.3.0 skips these fields, and would then refuse mail, or send it another way.
    fileprivate static let newFields: [ObjectKind: [String]] = [
        .account: ["passwordHash"],
        .domain: DomainField.names(with: .new),
        .source: ["floating", "via", "credentials", "warmUp", "local"],
        .entry: ["expires"],
        .tenant: ["paused"],
        .mailing: ["paused", "cancelled", "pool"],
    ]

    /// Whether the previous release would misread this object.
    package var hasNewFields: Bool {
        guard let kind, let names = Self.newFields[kind] else { return false }
        return !fields(where: names.contains).isEmpty
    }
}

extension ChangeDraft {
    func checkOlderMembers(
        _ kind: ObjectKind, _ fields: ObjectRecord.Fields, _ old: ObjectRecord?
    ) throws(AdminProblem) {
        guard let member = olderMembers.min(),
            let name = ObjectRecord.newFields[kind]?.first(where: {
                fields[$0] != nil && old?.fields[$0] == nil
            })
        else { return }
        throw AdminProblem(
            .refused, "\(member) runs a version that ignores `\(name)`", advice: "upgrade all members first")
    }
}
