package import AdminProtocol

/// A patch becomes a change of the whole object, so it passes the same checks, also at a writer of an earlier release.
extension CustomerDirectory {
    /// The change names the version that it was made from, so it cannot undo a change that this node has not seen yet.
    ///
    /// - Parameter tenant: The owner that the request names, or the caller's own tenant.
    package func change(
        applying patch: ObjectPatch, to kind: ObjectKind, named name: String, of tenant: String?,
        isByTenant: Bool
    ) throws(AdminProblem) -> ObjectChange {
        let old = try recordToPatch(kind, named: name, of: tenant)
        var body = old?.body(isForTenant: isByTenant) ?? ObjectBody()
        let version = body.fields["version"] ?? ObjectBody.Value.number(0)
        if let expected = patch.values.fields["version"], expected != version {
            throw AdminProblem(
                .refused, "the \(kind.rawValue) has the version \(version)", advice: "read it again")
        }
        let owner = body.fields["tenant"]
        for field in patch.edits.keys where !isByTenant { body.noteProvidersEdit(of: field) }
        for (field, edit) in patch.edits { try body.apply(edit, to: field, of: kind, isByTenant: isByTenant) }
        body.fields["name"] = .text(name)
        body.fields["version"] = version
        body.fields["tenant"] = tenant.map(ObjectBody.Value.text) ?? body.fields["tenant"] ?? owner
        body.dropRepeatedProof()
        return ObjectChange(kind, body)
    }

    /// A mailing exists as soon as mail has its label, so only it needs no object yet.
    private func recordToPatch(
        _ kind: ObjectKind, named name: String, of tenant: String?
    ) throws(AdminProblem) -> ObjectRecord? {
        let owner = tenant?.lowercased()
        if let found = try? record(kind, named: name, for: owner, from: .stored) { return found }
        guard kind != .mailing else { return nil }
        return try record(kind, named: name, for: owner, from: .all)
    }
}

extension ObjectBody {
    fileprivate mutating func apply(
        _ edit: ObjectPatch.Edit, to name: String, of kind: ObjectKind, isByTenant: Bool
    ) throws(AdminProblem) {
        switch edit {
        case .value(let value): fields[name] = value
        case .rows(let rows):
            var table: [String: String] = [:]
            if case .table(let known)? = fields[name] { table = known }
            for (key, row) in rows { table[key] = row }
            fields[name] = .table(table)
        case .removal: try remove(name, of: kind, isByTenant: isByTenant)
        }
    }

    /// A change keeps secrets and locks that it leaves out, and a tenant's change keeps the provider's fields.
    private mutating func remove(_ name: String, of kind: ObjectKind, isByTenant: Bool) throws(AdminProblem) {
        guard let field = (kind.outline.fields + ObjectOutline.common).first(where: { $0.name == name })
        else {
            // The check of the fields refuses the unknown name.
            fields[name] = .text("")
            return
        }
        guard field.access != .secret else {
            throw AdminProblem(.badRequest, "`\(name)` cannot be removed", advice: "give it a new value")
        }
        guard !isByTenant || field.access != .provider || fields[name] == nil else {
            throw AdminProblem(.forbidden, "only the provider can change `\(name)`")
        }
        fields[name] = field.form == .flag ? ObjectBody.Value.flag(false) : nil
    }
}
