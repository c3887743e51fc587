import AdminProtocol
import CustomerSupport
import Testing

@testable import CustomerObjects

@Suite("A patch changes only the fields that it names")
struct PatchTests {
    private var site = CustomerFixture()

    init() { site.configured.pools = ["slow"] }

    private func change(
        _ kind: ObjectKind, _ name: String, _ edits: [String: ObjectPatch.Edit], isByTenant: Bool = false
    ) throws(AdminProblem) -> ObjectChange {
        try site.directory.change(
            applying: ObjectPatch(edits), to: kind, named: name, of: "acme", isByTenant: isByTenant)
    }

    private func patch(
        _ kind: ObjectKind, _ name: String, _ edits: [String: ObjectPatch.Edit], isByTenant: Bool = false
    ) -> AdminProblem.Code? {
        let author = isByTenant ? CustomerFixture.acme : CustomerFixture.provider
        do {
            return site.apply(try change(kind, name, edits, isByTenant: isByTenant), by: author)
        } catch { return error.code }
    }

    private func fields(_ kind: ObjectKind, _ name: String) -> [String: ObjectBody.Value] {
        site.directory.record(kind, name, tenant: "acme")?.body().fields ?? [:]
    }

    @Test("a tenant keeps its pause and its quota, and null removes a field")
    func merges() {
        site.set(.tenant, "acme", ["paused": true, "maxDomains": 5, "pool": "slow"])
        #expect(patch(.tenant, "acme", ["onSuppressed": .value(.text("drop")), "pool": .removal]) == nil)
        let after = fields(.tenant, "acme")
        #expect(after["paused"] == ObjectBody.Value.flag(true))
        #expect(after["maxDomains"] == ObjectBody.Value.number(5))
        #expect(after["onSuppressed"] == ObjectBody.Value.text("drop"))
        #expect(after["pool"] == nil)
    }

    @Test("the rows of a table change one by one")
    func rows() {
        #expect(patch(.domain, "acme.example", ["aliases": .rows(["info": "anna", "shop": "anna"])]) == nil)
        #expect(patch(.domain, "acme.example", ["aliases": .rows(["info": nil])], isByTenant: true) == nil)
        let after = fields(.domain, "acme.example")["aliases"]?.description ?? ""
        #expect(after.hasPrefix("shop: anna"))
    }

    @Test("a tenant can pause a mailing that the provider has moved, but cannot remove the pool or the lock")
    func locked() {
        #expect(patch(.mailing, "spring", ["pool": .value(.text("slow"))]) == nil)
        #expect(patch(.mailing, "spring", ["paused": .value(.flag(true))], isByTenant: true) == nil)
        #expect(patch(.mailing, "spring", ["pool": .removal], isByTenant: true) == .forbidden)
        #expect(patch(.mailing, "spring", ["locked": .removal], isByTenant: true) == .forbidden)
        #expect(patch(.mailing, "spring", ["pool": .removal, "locked": .removal]) == nil)
        let after = fields(.mailing, "spring")
        #expect(after["paused"] == ObjectBody.Value.flag(true))
        #expect(after["locked"] == nil)
    }

    @Test(
        "a tenant ends its own pause of a moved mailing, unless the provider repeats it",
        arguments: [true, false])
    func ownPause(isPausedFirst: Bool) {
        func pause(_ isOn: Bool, isByTenant: Bool = true) -> AdminProblem.Code? {
            patch(.mailing, "spring", ["paused": .value(.flag(isOn))], isByTenant: isByTenant)
        }
        #expect(pause(isPausedFirst) == nil)
        #expect(patch(.mailing, "spring", ["pool": .value(.text("slow"))]) == nil)
        for isOn in [true, false, true] { #expect(pause(isOn) == nil) }
        #expect(pause(true, isByTenant: false) == nil)
        #expect(pause(true) == nil)
        #expect(
            patch(.mailing, "spring", ["pausedByTenant": .value(.flag(true))], isByTenant: true) == .forbidden
        )
        #expect(pause(false) == .forbidden)
    }

    @Test(
        "a tenant that has paused first cannot end the provider's pause", arguments: ["paused", "locked"],
        [true, false])
    func providersPause(field: String, isMoved: Bool) {
        #expect(patch(.mailing, "spring", ["paused": .value(.flag(true))], isByTenant: true) == nil)
        let pool: ObjectPatch.Edit = isMoved ? .value(.text("slow")) : .removal
        #expect(patch(.mailing, "spring", [field: .value(.flag(true)), "pool": pool]) == nil)
        #expect(patch(.mailing, "spring", ["paused": .value(.flag(false))], isByTenant: true) == .forbidden)
    }

    @Test("a patch never undoes a change that came between")
    func concurrent() throws {
        let late = try change(.tenant, "acme", ["title": .value(.text("Acme"))])
        site.set(.tenant, "acme", ["suspended": true])
        #expect(site.apply(late) == .refused)
        #expect(patch(.tenant, "acme", ["version": .value(.number(0))]) == .refused)
    }

    @Test("an unknown field, the removal of a secret and another tenant's object are refused")
    func refusals() {
        #expect(patch(.mailing, "spring", ["pased": .removal]) == .badRequest)
        site.set(.account, "anna@acme.example", ["tenant": "acme", "password": "a long password"])
        #expect(patch(.account, "anna@acme.example", ["password": .removal]) == .badRequest)
        #expect(patch(.account, "anna@acme.example", ["role": .value(.text("view"))]) == nil)
        #expect(patch(.domain, "beta.example", [:], isByTenant: true) == .notFound)
        #expect(patch(.domain, "new.example", [:]) == .notFound)
    }
}
