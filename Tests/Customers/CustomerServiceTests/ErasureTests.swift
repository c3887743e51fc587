import AdminProtocol
import Agreement
import Bounces
import CustomerObjects
import CustomerSupport
import MailValues
import QueueEngine
import Services
import TestSupport
import Testing

@testable import CustomerService

@Suite("Erasing")
struct ErasureTests {
    private static let (before, now) = (Timestamp(seconds: 1_750_000_000), Timestamp(seconds: 1_760_000_000))

    private func erasing(_ address: String?, in tenant: String? = nil) -> Erasures {
        Erasures([Erasure(ErasureSubject(address: address, tenant: tenant), key: "key", at: Self.now)])
    }

    private func mailbox(_ name: String) -> Mailbox { Mailbox(localPart: name, domain: Domain("b.example")) }

    private func message(to receiver: MailOwner? = nil, at time: Timestamp = before) -> Envelope {
        let recipients = ["ann", "bob"].map {
            Recipient(RecipientPath(sender: .tenant("acme"), written: .init(mailbox($0), owner: receiver)))
        }
        return Envelope(
            id: QueueID(at: time, entropyHigh: 0, entropyLow: 1), acceptedAt: time,
            reversePath: .mailbox(mailbox("sam")), recipients: recipients, sizeOctets: 1,
            origin: .init(listener: "smtp"))
    }

    private func rest(_ erasures: Erasures, _ envelope: Envelope) -> [String]? {
        erasures.rest(of: envelope)?.recipients.map(\.mailbox.localPart)
    }

    @Test(
        "an address is found in each spelling, and never as part of another",
        arguments: [
            ("<Ann@B.example>, ann@b.example.", "<#>, #."), (#""x\tann@b.example""#, #""x\t#""#),
            ("'ann@b.example' to=<ann@b.example>", "'#' to=<#>"), (#"["\"ann\"@b.example"]"#, ##"["#"]"##),
            (#"a=ann@b.example <a/ann@b.example> "a\/ann@b.example" <'ann@b.example>"#, nil),
            ("joann@b.example o'ann@b.example a.ann@b.example ann@b.example.org @ \"@", nil),
        ] as [(String, String?)])
    func spellings(text: String, expected: String?) {
        let masked = erasing("ann@b.example").masking(text, of: nil, at: Self.before)
        #expect(masked == expected?.replacing("#", with: AddressText.mask) ?? text)
    }

    @Test("other recipients, other owners, later mail and the archive keep their mail")
    func mail() {
        #expect(rest(erasing("ann@b.example"), message()) == ["bob"])
        #expect(rest(erasing("ann@b.example"), message(at: Self.now + .milliseconds(1))) == nil)
        #expect(rest(erasing("ann@b.example", in: "beta"), message()) == nil)
        for erasures in [erasing("sam@b.example", in: "acme"), erasing(nil, in: "acme")] {
            #expect(rest(erasures, message()) == [])
            for other in [MailOwner.tenant("beta"), .provider] {
                #expect(rest(erasures, message(to: other)) == nil)
            }
            var archived = message()
            archived.archive = [mailbox("archive")]
            archived.addArchiveCopies()
            #expect(rest(erasures, archived) == ["archive"])
            #expect(erasures.rest(of: archived).flatMap(erasures.rest) == nil)
        }
    }

    @Test(
        "mail that has moved with its domain is not the former tenant's to erase", arguments: [true, false])
    func moved(isSame: Bool) {
        let site = CustomerFixture()
        site.set(.domain, "b.example", ["tenant": "acme"])
        #expect(site.apply(DomainMove(to: "beta", sameCustomer: isSame).change(of: "b.example")) == nil)
        func isErased(_ address: String?, in tenant: String?) -> Bool {
            let erasure = Erasure(ErasureSubject(address: address, tenant: tenant), key: "key", at: Self.now)
            return rest(Erasures([erasure], in: site.directory), message(to: .tenant("acme"))) != nil
        }
        for address in [nil, "ann@b.example", "sam@b.example"] {
            #expect(isErased(address, in: "acme") != isSame)
        }
        #expect(isErased("ann@b.example", in: nil))
    }

    @Test("mail that was dropped under a newer id is still erased")
    func droppedLater() throws {
        let erasures = erasing(nil, in: "acme")
        let later = try #require(erasures.latest) + .seconds(60)
        var envelope = message()
        envelope.renew(as: QueueID(at: later, entropyHigh: 0, entropyLow: 2), at: envelope.acceptedAt)
        #expect(rest(erasures, envelope) == nil)
        #expect(
            rest(erasures, envelope.dropped(member: "mx2", by: "mx2", reason: "take-over", at: later)) == [])
    }

    @Test("an author loses name and subject, and a history that two tenants share is not one's to erase")
    func history() {
        let line =
            #"{"at":"","tenant":"acme","header_from":"\"Ann\" <ann@b.example>","subject":"Hi","size":1}"#
        let emptied = #"{"at":"","tenant":"acme","header_from":"","subject":"","size":1}"#
        let erasures = erasing("ann@b.example", in: "acme")
        #expect(erasures.rest(ofHistory: [Array(line.utf8)], at: Self.before) == [Array(emptied.utf8)])
        let shared = [line, #"{"kind":"reception","paths":["acme:0\tbeta:ann@b.example"]}"#].map {
            Array($0.utf8)
        }
        for each in [erasures, erasing(nil, in: "acme")] {
            #expect(each.rest(ofHistory: shared, at: Self.before) == shared)
        }
    }

    @Test("a tenant erases only its own data, since its start, and not while it is suspended")
    func rights() throws {
        let fixture = CustomerFixture()
        func checked(_ address: String?, _ tenant: String?) -> ErasureSubject? {
            try? ErasureSubject(address: address, tenant: tenant).checked(
                for: CustomerFixture.acme, in: fixture.directory)
        }
        let own = Erasure(try #require(checked("ann@b.example", nil)), key: "key", at: Self.now)
        #expect(own.tenant == "acme" && own.period.lowerBound == fixture.directory.start(ofTenant: "acme"))
        #expect(own.record(number: 1).flatMap { Erasure($0) } == own)
        #expect(checked("ann@b.example", "beta") == nil && checked(nil, "acme") == nil)
        for text in ["", "@b.example", "*", AddressText.mask] { #expect(checked(text, nil) == nil) }
        fixture.set(.tenant, "acme", ["suspended": true])
        #expect(checked("ann@b.example", nil) == nil)
    }

    @Test("the log of changes loses a recipient that a domain lists without its name")
    func localParts() throws {
        let (before, after) = (CustomerFixture(), CustomerFixture())
        after.set(.domain, "acme.example", ["recipients": ["anna", "petra", "petra2"]])
        var entry = LogEntry(
            LogPosition(), at: Self.before,
            records: [try #require(after.directory.record(.domain, "acme.example"))])
        entry.describeFields(replacing: before.directory)
        #expect(erasing("petra@beta.example").rest(of: entry) == entry)
        let rest = erasing("petra@acme.example").rest(of: entry)
        #expect(rest.records.map { $0.fields.list("recipients") } == [["anna", AddressText.mask, "petra2"]])
        #expect(
            rest.fieldChanges.first { $0.field == "recipients" }?.new?.hasPrefix(AddressText.mask) == true)
    }

    @Test("a tenant has a limit of erasures, and the provider has none")
    func limit() async throws {
        let (cluster, store, directory) = (
            FakeCluster(members: 1), MemoryQueue(), CustomerFixture().directory
        )
        let clock: @Sendable () -> Timestamp = { Self.now }
        let service = CustomerService(
            ServiceContext(store: store, cluster: cluster[0], events: EventCollector(), clock: clock),
            directory,
            agreement: try Agreement(store: store, cluster: cluster[0], .init(uptime: clock, clock: clock))
        ) { true }
        func subject(_ number: Int) -> ErasureSubject {
            .init(address: "\(number)@b.example", tenant: "acme")
        }
        directory.apply(
            (1..<CustomerService.erasuresPerTenantMost).compactMap {
                Erasure(subject($0), key: "key", at: Self.now).record(number: 1)
            })
        let tenant = Caller(login: "anna", tenant: .init(name: "acme", since: Moment(Self.before)))
        _ = try await service.order(subject(0), by: tenant, reason: "test")
        await #expect(throws: AdminProblem.self) {
            try await service.order(subject(-1), by: tenant, reason: "test")
        }
        _ = try await service.order(subject(-1), by: Caller(login: "root"), reason: "test")
    }
}
