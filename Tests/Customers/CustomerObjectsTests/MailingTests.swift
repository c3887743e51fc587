import AdminProtocol
import CustomerSupport
import MailValues
import QueueEngine
import SMTPProtocol
import Testing

@testable import CustomerObjects

@Suite("Orders for tenants and mailings")
struct MailingTests {
    private var site = CustomerFixture()

    init() { site.configured.pools = ["good", "fast", "penalty"] }

    private func order(
        _ label: String?, of tenant: String? = "acme", _ origin: MailStream.PoolOrigin = .tenant
    ) -> StreamOrder {
        var stream = MailStream(tenant: tenant, label: label)
        stream.poolOrigin = origin
        return site.directory.order(for: stream)
    }

    private func asTenant(
        _ name: String, _ fields: CustomerFixture.Fields = [:], removes: Bool = false
    ) -> AdminProblem.Code? {
        site.set(.mailing, name, fields, by: CustomerFixture.acme, isRemoval: removes)
    }

    @Test("a tenant pauses, cancels and resumes its own mail, and no other")
    func own() {
        #expect(asTenant("Spring sale", ["paused": true]) == nil)
        #expect(order("Spring sale").stop == .paused(tenant: "acme", label: "Spring sale"))
        #expect(
            [order(nil), order("Spring sale", of: "beta"), order("Spring sale", of: nil)].allSatisfy {
                $0.stop == nil
            })
        #expect(asTenant("*", ["cancelled": true]) == nil)
        #expect(order(nil).stop == .cancelled(tenant: "acme", label: nil))
        #expect(asTenant("*", removes: true) == nil && asTenant("Spring sale") == nil)
        #expect(order("Spring sale").stop == nil)
        #expect(asTenant("x", ["tenant": "beta", "paused": true]) == .forbidden)
        #expect(site.set(.mailing, "*", ["paused": true]) == .badRequest)
        #expect(
            asTenant(String(repeating: "x", count: DeliveryRequest.labelOctetsLongest + 1)) == .badRequest)
    }

    private func remove(_ tenant: String) {
        var change = ObjectChange(.tenant, ObjectBody(["name": .text(tenant)]))
        (change.isRemoval, change.removesAll) = (true, true)
        #expect(site.apply(change) == nil)
    }

    /// The fixture makes all changes at the same time.
    private func stop(of stream: MailStream, isOld: Bool = true) -> StreamOrder.Stop? {
        var stream = stream
        let time = Timestamp(seconds: isOld ? 1_699_999_999 : 1_700_000_001)
        stream.period = site.directory.period(of: stream, acceptedAt: time).start
        return site.directory.order(for: stream).stop
    }

    @Test("the removal of a tenant cancels the mail that was stopped, and no other")
    func removal() {
        var forward = MailStream()
        forward.forwarder = "beta"
        site.set(.mailing, "spring", ["tenant": "acme", "paused": true])
        site.set(.tenant, "beta", ["suspended": true])
        for name in ["acme", "beta"] { remove(name) }
        #expect(
            stop(of: MailStream(tenant: "acme", label: "spring"))
                == .cancelled(tenant: "acme", label: "spring"))
        #expect(stop(of: MailStream(tenant: "acme", label: "autumn")) == nil)
        #expect(stop(of: MailStream(tenant: "unknown")) == nil)
        site.set(.tenant, "beta")
        for stream in [MailStream(tenant: "beta"), forward] {
            #expect(stop(of: stream) == .cancelled(tenant: "beta", label: nil))
            #expect(stop(of: stream, isOld: false) == nil)
        }
    }

    @Test(
        "a stopped tenant that many members delete from their files stays cancelled, and its successor does not"
    )
    func fileRemoval() {
        var removals = FileRemovals()
        for second in Int64(1_699_999_970)..<1_700_000_000 {
            removals.add(from: Timestamp(seconds: second), to: Timestamp(seconds: second + 1))
        }
        #expect(removals.words == ["1699999970000-1700000000000"])
        site.directory.fileRemovals.set { [words = removals.words] _ in FileRemovals(words: words + ["x"]) }
        #expect(stop(of: MailStream(tenant: "gamma")) == .cancelled(tenant: "gamma", label: nil))
        #expect(stop(of: MailStream(tenant: "gamma"), isOld: false) == nil)
    }

    @Test("orders do not apply to the mail of an earlier tenant with the same name")
    func successor() {
        remove("acme")
        site.directory.lastRemoval.set { _ in Timestamp(seconds: 1_700_000_000) }
        site.set(.tenant, "acme")
        site.set(.mailing, "*", ["tenant": "acme", "cancelled": true])
        #expect(stop(of: MailStream(tenant: "acme")) == nil)
        #expect(stop(of: MailStream(tenant: "acme"), isOld: false) == .cancelled(tenant: "acme", label: nil))
    }

    @Test("a tenant cannot undo the provider's order, but can cancel the mailing")
    func lock() {
        site.set(.mailing, "spring", ["tenant": "acme", "paused": true])
        #expect(asTenant("spring") == .forbidden && asTenant("spring", removes: true) == .forbidden)
        #expect(asTenant("spring", ["paused": true, "cancelled": true]) == nil)
        site.set(.mailing, "spring", ["tenant": "acme"])
        #expect(asTenant("spring", removes: true) == nil)
        #expect(site.set(.tenant, "acme", ["paused": true]) == nil)
        #expect(site.set(.tenant, "acme", by: CustomerFixture.acme) == .forbidden)
        #expect(asTenant("*") == nil && order("spring").stop == .paused(tenant: "acme", label: nil))
    }

    @Test(
        "a tenant chooses only among its pools, and cannot leave the pool that the provider has moved it to")
    func pools() {
        #expect(asTenant("spring", ["pool": "fast"]) == .forbidden)
        site.set(.tenant, "acme", ["pool": "good", "pools": ["good", "fast"]])
        #expect(
            asTenant("spring", ["pool": "penalty"]) == .forbidden
                && asTenant("spring", ["pool": "fast"]) == nil)
        #expect(
            [
                order("spring"), order("spring", of: "acme", .alias), order(nil),
                order(nil, of: "acme", .sender),
            ].map(\.pool) == ["fast", nil, "good", nil])
        site.set(.tenant, "acme", ["pool": "penalty", "pools": ["good", "fast"]])
        #expect(order("spring").pool == "penalty")
        site.set(.tenant, "acme", ["pool": "good", "pools": ["good", "fast"]])
        site.set(.mailing, "*", ["tenant": "acme", "pool": "penalty"])
        #expect(
            order("spring", of: "acme", .sender).pool == "penalty"
                && asTenant("*", ["pool": "fast"]) == .forbidden)
    }

    @Test(
        "a suspension stops a tenant's forwards, and orders keep the previous release from opening the store")
    func forwards() {
        var stream = MailStream()
        stream.forwarder = "acme"
        site.set(.tenant, "acme", ["suspended": true, "paused": true])
        site.set(.mailing, "spring", ["paused": true])
        #expect(site.directory.order(for: stream).stop == .suspended(tenant: "acme"))
        #expect(site.directory.record(.tenant, "acme")?.hasNewFields == true)
        #expect(site.directory.record(.mailing, "spring")?.hasNewFields == true)
    }
}
