package import AdminProtocol
package import MailValues

/// Runs an import through the writer's checks, on a copy of a node's objects. It does not have the node's settings.
package struct ImportTrial {
    /// A node's objects by kind, as its API lists them.
    package typealias Existing = [ObjectKind: [ObjectBody]]

    private static let author = ChangeAuthor(name: "import", role: .administrator, tenant: nil)

    package private(set) var added: [ObjectKind: Int] = [:]
    package private(set) var existing: [ObjectKind: Int] = [:]
    package private(set) var refusals: [String] = []
    private let directory: CustomerDirectory
    private var configured = ConfiguredNames()
    private var files: [ObjectRecord.Key: String] = [:]

    package init(_ objects: [ImportedObject], onto present: Existing, now: Timestamp) {
        directory = CustomerDirectory { now }
        configured.proxyLogins = Set(objects.compactMap { $0.body.text("credentials") })
        for (kind, bodies) in present {
            for body in bodies { copy(body, kind) }
        }
        refusals = objects.filter { $0.kind == nil }.map { "\($0.place): `kind` is missing or unknown" }
        for (index, change) in ObjectImport(objects.map(\.body)).changes {
            do { try apply(change, now) } catch { refusals.append("\(objects[index].place): \(error)") }
        }
    }

    private mutating func copy(_ body: ObjectBody, _ kind: ObjectKind) {
        guard let record = ObjectRecord(kind, body) else { return }
        directory.apply([record])
        // A tenant of `pace.tenants` may be stored too.
        if kind != .tenant { files[record.key] = body.text("file") }
    }

    private mutating func apply(_ change: ObjectChange, _ now: Timestamp) throws(AdminProblem) {
        var change = change
        // The copies have no versions.
        change.body.fields["version"] = nil
        let prepared = try PreparedChange(change, by: Self.author, in: directory)
        if let file = files[prepared.key] {
            throw AdminProblem(.refused, "\(prepared.name) is in \(file)", advice: "remove it there first")
        }
        var draft = ChangeDraft(directory, configured, by: Self.author, number: 1, at: now)
        do { _ = try draft.add(prepared) } catch {
            throw AdminProblem(error.code, "\(prepared.name): \(error.message)", advice: error.advice)
        }
        if directory[prepared.key] == nil {
            added[change.kind, default: 0] += 1
        } else {
            existing[change.kind, default: 0] += 1
        }
        directory.apply(draft.records)
    }
}
