import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects
import SourceAddresses
import SourceWatch

/// `--tenant` of a command that lists or selects.
struct TenantOption: ParsableArguments {
    @Option(name: .long, help: "Only what belongs to this tenant.") var tenant: String?

    var query: AdminClient.Query { tenant.map { [("tenant", $0)] } ?? [] }

    /// An empty name would select everything.
    func validate() throws { if tenant == "" { throw ValidationError("--tenant is empty") } }
}

extension ObjectAccess {
    /// No tenant owns a source address. It uses those of its pools.
    func listSources(
        usedBy tenant: String, matching text: String?, from origin: OriginChoice
    ) throws -> Outcome {
        let used = Set(try client.sources(ofTenant: tenant, in: client.get(Routes.sources)).map(\.address))
        var page = ObjectPage()
        try Self.pages(of: kind, [("match", text ?? ""), ("origin", origin.rawValue)], client) {
            page.items += $0.filter { used.contains($0.text("name") ?? "") }
        }
        try screen.answer(
            form, page, rows: page.items, brief: page.items.compactMap { $0.text("name") },
            page: form.lines(Self.table(of: page.items, kind, isWide: form.output == .wide)))
        return .ok
    }
}

extension AdminClient {
    func domains(ofTenant name: String) throws -> [ObjectBody] {
        var domains: [ObjectBody] = []
        try ObjectAccess.pages(of: .domain, [("tenant", name), ("origin", OriginChoice.all.rawValue)], self) {
            domains += $0
        }
        return domains
    }

    /// The pools that the tenant and its domains name. One that does not exist stands for the default pool.
    func pools(ofTenant name: String, among existing: Set<String>) throws -> Set<String> {
        let own = try get(ObjectKind.tenant.reading, name).text("pool")
        let named = try domains(ofTenant: name).map { $0.text("pool") ?? own }
        return Set(
            (named.isEmpty ? [own] : named).map { pool in
                pool.flatMap { existing.contains($0) ? $0 : nil } ?? SourcePools.defaultName
            })
    }
}
