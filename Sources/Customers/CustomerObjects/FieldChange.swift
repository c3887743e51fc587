import AdminProtocol

/// What a change did to one field of an existing object. A secret has neither value.
package struct FieldChange: Codable, Sendable, Equatable {
    package static let valueOctetsMost = 4 << 10

    /// Such as `domain example.org`.
    package let object: String
    package let field: String
    /// Of a list or a table, only the items that differ. A value that was cut ends with `…`.
    package var old: String?
    package var new: String?
    /// The tenant that may see it.
    package var tenant: String?

    /// The values come from the bodies of the API, which have no secrets.
    package static func all(from old: ObjectRecord, to new: ObjectRecord) -> [FieldChange] {
        guard let kind = old.kind else { return [] }
        let (before, after, stored) = (old.body().fields, new.body().fields, (old.fields, new.fields))
        let open = (old.body(isForTenant: true).fields, new.body(isForTenant: true).fields)
        let names = kind.outline.fields.map(\.name).filter { stored.0[$0] != stored.1[$0] }
        return ((old.tenant == new.tenant ? [] : ["tenant"]) + names).map { name in
            let (first, second) = (before[name], new.isRemoval ? nil : after[name])
            let isOpen =
                old.tenant == new.tenant && open.0[name] == before[name] && open.1[name] == after[name]
                && name != "httpToken"
            return FieldChange(
                object: "\(kind.rawValue) \(old.tenant == nil ? old.name : old.key.name)", field: name,
                old: text(of: first, without: second), new: text(of: second, without: first),
                tenant: isOpen ? old.tenant : nil)
        }
    }

    private static func text(of value: ObjectBody.Value?, without other: ObjectBody.Value?) -> String? {
        var value = value
        if case .list(let items)? = value, case .list(let others)? = other, case let known = Set(others),
            known != Set(items)
        {
            value = .list(items.filter { !known.contains($0) })
        } else if case .table(let rows)? = value, case .table(let others)? = other {
            value = .table(rows.filter { others[$0.key] != $0.value })
        }
        guard let text = value?.description, !text.isEmpty else { return nil }
        guard text.utf8.count > valueOctetsMost else { return text }
        return String(decoding: text.utf8.prefix(valueOctetsMost), as: UTF8.self).dropLast() + "…"
    }
}
