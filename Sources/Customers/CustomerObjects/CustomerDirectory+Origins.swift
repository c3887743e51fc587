package import AdminProtocol

/// Which layers of the directory a request is about.
package enum OriginChoice: String, Sendable, CaseIterable {
    case stored, file, all
}

/// How the API finds the objects of both layers.
extension CustomerDirectory {
    /// Without a tenant, those of all owners.
    package func records(
        of kind: ObjectKind, for tenant: String?, from origin: OriginChoice
    ) -> [ObjectRecord] {
        switch origin {
        case .stored: tenant.map { stored.records(of: kind, tenant: $0) } ?? stored.records(of: kind)
        case .file: file.records(of: kind).filter { tenant ?? $0.tenant == $0.tenant }
        case .all: tenant.map { records(of: kind, tenant: $0) } ?? records(of: kind)
        }
    }

    package func record(
        _ kind: ObjectKind, named text: String, for tenant: String?, from origin: OriginChoice
    ) throws(AdminProblem) -> ObjectRecord {
        if origin != .stored, let record = fileRecord(kind, named: text, for: tenant) { return record }
        let name = try name(of: kind, from: text)
        guard origin != .file, let record = stored.record(kind, name, tenant: tenant),
            tenant ?? record.tenant == record.tenant
        else { throw AdminProblem(.notFound, "there is no \(kind.rawValue) \(name)") }
        return record
    }

    /// Refuses to change an object of the configuration. A stored object that it hides can be removed.
    func checkIsWritable(_ change: ObjectChange, by author: ChangeAuthor) throws(AdminProblem) {
        let given = change.kind.isScoped ? change.body.text("tenant").flatMap(ObjectName.word) : nil
        guard
            let record = fileRecord(
                change.kind, named: change.body.text("name") ?? "", for: author.tenant ?? given),
            let origin = record.origin, change.isRemoval ? self[record.key] == nil : !origin.yields
        else { return }
        let subject = "the \(record.key.kind) \(record.name)"
        guard author.tenant == nil else {
            throw AdminProblem(
                .refused, "\(subject) is in the provider's configuration",
                advice: "ask the provider to change it")
        }
        throw AdminProblem(.refused, "\(subject) is in \(origin)", advice: change.kind.fileAdvice)
    }

    /// The configuration allows some names that a stored object cannot have.
    private func fileRecord(_ kind: ObjectKind, named text: String, for tenant: String?) -> ObjectRecord? {
        record(kind, (try? name(of: kind, from: text)) ?? text, tenant: tenant).flatMap {
            $0.origin != nil && tenant ?? $0.tenant == $0.tenant ? $0 : nil
        }
    }
}

extension ObjectKind {
    fileprivate var fileAdvice: String {
        let edit =
            switch self {
            case .account: "use `chappe account add` or `rm` with --file, or the setting `accounts`"
            case .key: "use `chappe dkim rotate`, or rename or delete the file"
            case .tenant, .source, .domain, .token, .entry, .webhook, .mailing: "change it there"
            }
        return edit
            + ", and run `chappe reload`; a shared configuration needs `chappe config pull` and `apply`"
    }
}
