package import AdminProtocol

/// The routes for the objects of one kind.
extension ObjectKind {
    package var listing: Get<ObjectPage> {
        Get(
            "\(outline.path)?tenant&match&cursor&limit&secrets&replaced&origin", role: .view,
            isForTenants: self != .source,
            "List the stored \(outline.path). `origin=all` adds those of the configuration\(self == .entry ? ", and the orders" : "").",
            object: outline)
    }

    package var reading: Get<ObjectBody> {
        Get(
            "\(outline.path)/:name?tenant&origin", role: .view, isForTenants: self != .source,
            "Show one \(rawValue).",
            object: outline)
    }

    package var writing: AdminRoute<ObjectBody, ObjectBody> {
        AdminRoute(
            method: .put, "\(outline.path)/:name?reason\(self == .mailing ? "&tenant" : "")",
            role: writingRole,
            isForTenants: !isOnlyForProvider, "Add or replace one \(rawValue).", object: outline)
    }

    package var patching: AdminRoute<ObjectPatch, ObjectBody> {
        AdminRoute(
            method: .patch, "\(outline.path)/:name?tenant&reason", role: writingRole,
            isForTenants: !isOnlyForProvider, "Change some fields of one \(rawValue). Null removes a field.",
            object: outline)
    }

    package var removing: AdminRoute<NoBody, ObjectBody> {
        AdminRoute(
            method: .delete, "\(outline.path)/:name?tenant&version&reason\(hasParts ? "&all" : "")",
            role: writingRole, isForTenants: !isOnlyForProvider && self != .domain, "Remove one \(rawValue).",
            object: outline)
    }
}

extension Routes {
    package static let objectKinds = Get<[ObjectOutline]>(
        "customers/kinds", role: .view, isForTenants: true, "Describe the kinds of objects and their fields.")
    package static let importObjects = AdminRoute<ObjectImport, ObjectImport.Answer>(
        "customers/import?reason", role: .administrator, isForTenants: true,
        "Add or replace many objects. Each has a field `kind`, and a wrong one is refused alone.")
    package static let moveDomain = AdminRoute<DomainMove, ObjectBody>(
        "domains/:name/move?reason", role: .administrator,
        "Give a domain to another tenant, with its alias domains, accounts and keys.")
    package static let objectChanges = Get<ChangeList>(
        "customers/changes?limit&before", role: .view, isForTenants: true,
        "List the last changes, newest first.")
    package static let discardReplaced = AdminRoute<NoBody, DiscardedObjects>(
        method: .delete, "customers/replaced?reason", role: .administrator,
        "Delete the objects that this node has kept since a new writer replaced them.")
    package static let customerStatus = Get<CustomerStatus>(
        "customers/status", role: .view, "Show the delegation, and how far each member is.")
}

package struct ObjectImport: Codable, Sendable {
    package struct Answer: Codable, Sendable {
        package struct Refusal: Codable, Sendable {
            /// The position in `objects`, from 0.
            package var index: Int
            package var problem: AdminProblem

            package init(index: Int, problem: AdminProblem) { (self.index, self.problem) = (index, problem) }
        }

        package var schema = AdminAPI.schema
        package var accepted = 0
        package var refused: [Refusal] = []

        package init() {}
    }

    package var objects: [ObjectBody]
    /// The tenants that earlier requests of the same import had.
    package var tenants: [String]?
    /// The objects are from an export of release 0.3.0, so its new domains count as proved.
    package var predatesProofs: Bool?

    package init(_ objects: [ObjectBody], tenants: [String]? = nil, predatesProofs: Bool = false) {
        (self.objects, self.tenants, self.predatesProofs) = (objects, tenants, predatesProofs ? true : nil)
    }

    /// Only an export repeats a tenant's name in `tenant`, and a later release gives each of its domains a `proof`.
    package static func isExportWithoutProofs(_ objects: [ObjectBody]) -> Bool {
        let tenants = objects.filter { $0.text("kind") == "tenant" }
        let domains = objects.filter { $0.text("kind") == "domain" && $0.text("tenant") != nil }
        return !tenants.isEmpty && tenants.allSatisfy { $0.text("tenant") == $0.text("name") }
            && !domains.isEmpty
            && domains.allSatisfy { $0.fields[DomainProof.field] == nil && $0.fields["origin"] == nil }
    }

    /// The objects of known kinds with their positions, each after those that it needs.
    package var changes: [(index: Int, change: ObjectChange)] {
        let indices = Dictionary(grouping: objects.indices) {
            objects[$0].text("kind").flatMap(ObjectKind.init)
        }
        let restored = Set(
            (tenants ?? []) + indices[.tenant, default: []].compactMap { objects[$0].text("name") })
        return ObjectKind.importOrder.flatMap { kind in
            indices[kind, default: []].map { index in
                var change = ObjectChange(kind, objects[index])
                (change.isImported, change.predatesProofs) = (true, predatesProofs)
                change.isRestored = objects[index].text("tenant").map { restored.contains($0) }
                return (index, change)
            }
        }
    }
}

package struct DiscardedObjects: Codable, Sendable {
    package var schema = AdminAPI.schema
    package var count: Int

    package init(count: Int) { self.count = count }
}

package struct ChangeList: Codable, Sendable {
    package struct Row: Codable, Sendable {
        package var number: UInt64
        package var at: Moment
        package var by: String
        package var reason: String
        /// Such as `set domain example.org`. A large import has only its first objects here.
        package var objects: [String]
        package var count: Int
        /// The old and new values of those objects. Nil from release 0.3.0.
        package var fields: [FieldChange]?

        package init(
            number: UInt64, at: Moment, by: String, reason: String, objects: [String], count: Int,
            fields: [FieldChange]
        ) {
            (self.number, self.at, self.by, self.reason) = (number, at, by, reason)
            (self.objects, self.count, self.fields) = (objects, count, fields)
        }
    }

    package var schema = AdminAPI.schema
    package var changes: [Row] = []
    /// The value of `before` for the next page.
    package var next: UInt64?

    package init() {}
}

package struct CustomerStatus: Codable, Sendable {
    package var schema = AdminAPI.schema
    /// Nil without a delegation.
    package var writer: String?
    /// Why the writer accepts no changes yet.
    package var obstacle: String?
    package var delegates: [String] = []
    /// True if members that join later become delegates too.
    package var allMembers: Bool?
    /// Nil means all kinds.
    package var kinds: [ObjectKind]?
    package var until: Moment?
    package var counts: [String: Int] = [:]
    /// The number of the last change on each member.
    package var members: [String: UInt64] = [:]
    package var unanswered: [String: String] = [:]

    package init() {}
}
