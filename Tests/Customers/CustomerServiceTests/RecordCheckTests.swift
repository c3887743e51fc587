import DNSRecords
import MailValues
import TestSupport
import Testing

@testable import CustomerService

@Suite("The check of a domain's records")
struct RecordCheckTests {
    typealias State = DomainRecords.Record.State

    private let resolver = ZoneResolver()
    private var check: RecordCheck { RecordCheck(domain: "shop.example", resolver: resolver) }

    private func publish(_ texts: [String], at name: String = "shop.example") {
        resolver.change { $0.txt[name] = texts.map { Array($0.utf8) } }
    }

    private func publishOwnHost() {
        resolver.change { $0.addresses["mx.relay.example"] = [.v4(0xC000_0207)] }
    }

    @Test(
        "the advised SPF record keeps the other senders, and passes",
        arguments: [
            (["other text"], State.missing, "v=spf1 ip4:192.0.2.7 ~all"),
            (["v=spf1 mx -all"], .wrong, "v=spf1 ip4:192.0.2.7 mx -all"),
            (["v=spf1 mx -all", "v=spf1 ip4:192.0.2.7 ~all"], .wrong, "v=spf1 ip4:192.0.2.7 mx ~all"),
            (["v=spf1 +all"], .wrong, "v=spf1 ip4:192.0.2.7 ~all"),
            (["v=spf1 -all ip4:192.0.2.9"], .wrong, "v=spf1 ip4:192.0.2.7 -all"),
            (
                ["v=spf1 -all", "v=spf1 redirect=other.example"], .wrong,
                "v=spf1 ip4:192.0.2.7 include:other.example -all"
            ),
            (["v=spf1 ip4:192.0.2.0/24 -all"], .ok, "v=spf1 ip4:192.0.2.0/24 -all"),
        ])
    func spf(present: [String], state: State, advised: String) async {
        publish(["v=spf1 -all"], at: "other.example")
        publish(present)
        let record = await check.spf(senders: ["192.0.2.7"], include: nil)
        #expect(record.state == state && record.values == [advised])
        publish(record.values)
        #expect(await check.spf(senders: ["192.0.2.7"], include: nil).state == .ok)
    }

    @Test(
        "a defect after our term is wrong, and no advice repeats it",
        arguments: ["include:gone.example", "ip:192.0.2.9"])
    func defect(term: String) async {
        publish(["v=spf1 ip4:192.0.2.7 \(term) -all"])
        let record = await check.spf(senders: ["192.0.2.7"], include: nil)
        #expect(record.state == .wrong && record.values.isEmpty)
    }

    @Test("the advice never adds an eleventh lookup")
    func lookups() async {
        let names = (0..<10).map { "s\($0).example" }
        let includes = names.map { "include:\($0)" }.joined(separator: " ")
        for name in names + ["spf.relay.example"] { publish(["v=spf1 -all"], at: name) }
        publish(["v=spf1 \(includes) -all"])
        #expect(await check.spf(senders: ["mx.relay.example"], include: nil).state == .unknown)
        publishOwnHost()
        #expect(
            await check.spf(senders: ["mx.relay.example"], include: nil).values == [
                "v=spf1 ip4:192.0.2.7 \(includes) -all"
            ])
        #expect(await check.spf(senders: [], include: "spf.relay.example").values.isEmpty)
    }

    @Test("behind a smarthost, only the provider's include makes the record right")
    func smarthost() async {
        publish(["v=spf1 -all"], at: "spf.relay.example")
        publish(["v=spf1 -all"])
        #expect(await check.spf(senders: [], include: nil).state == .unknown)
        let record = await check.spf(senders: [], include: "spf.relay.example")
        #expect(record.state == .wrong)
        publish(record.values)
        #expect(await check.spf(senders: [], include: "spf.relay.example").state == .ok)
    }

    @Test("the sample of a large pool covers its second half")
    func largePool() async {
        publish(["v=spf1 ip4:192.0.2.0/26 -all"])
        let senders = (0..<4 * RecordCheck.addressesMost).map { "192.0.2.\($0)" }
        #expect(await check.spf(senders: senders, include: nil).state == .wrong)
    }

    @Test(
        "another MX host is wrong unless it is a backup",
        arguments: [(UInt16(5), State.wrong), (10, .wrong), (20, .ok)])
    func mx(preference: UInt16, state: State) async {
        resolver.change {
            $0.mx["shop.example"] = [
                MXRecord(preference: 10, exchange: "mx.relay.example"),
                MXRecord(preference: preference, exchange: "old.example"),
            ]
        }
        let hosts = MailHosts(names: ["mx.relay.example"])
        #expect(await check.mx(hosts).state == .wrong)
        publishOwnHost()
        let record = await check.mx(hosts)
        #expect(record.state == state && record.problem != nil)
    }

    @Test(
        "a domain needs one valid DMARC record",
        arguments: [
            ([], State.missing), (["v=DMARC1; p=reject"], .ok), (["p=none"], .wrong),
            (["v=DMARC1; p=reject", "v=DMARC1; p=none"], .wrong),
        ])
    func dmarc(present: [String], state: State) async {
        publish(present, at: "_dmarc.shop.example")
        #expect(await check.dmarc().state == state)
    }

    @Test(
        "the advice for a broken DMARC record keeps its policy and its reports",
        arguments: [
            (["v=DMARC1; p=reject", "v=DMARC1; p=none"], ["v=DMARC1; p=reject"]),
            (
                ["v=DMARC1; p=reject rua=mailto:a@shop.example"],
                ["v=DMARC1; p=reject; rua=mailto:a@shop.example"]
            ),
            (["v=DMARC1 p=quarantine"], ["v=DMARC1; p=quarantine"]),
            (["v=DMARC1; p=rejct; rua=mailto:a@shop.example"], []),
        ])
    func brokenDMARC(present: [String], advised: [String]) async {
        publish(present, at: "_dmarc.shop.example")
        let record = await check.dmarc()
        #expect(record.state == .wrong && record.values == advised)
    }

    @Test("after a failed lookup, no record is missing, and no advice replaces one that may exist")
    func failure() async {
        for name in ["shop.example", "_dmarc.shop.example"] {
            resolver.change { $0.errors[name] = .temporary(detail: "timeout") }
        }
        #expect(await check.mx(MailHosts()).state == .unknown)
        for record in [await check.spf(senders: ["192.0.2.7"], include: nil), await check.dmarc()] {
            #expect(record.state == .unknown && record.values.isEmpty)
        }
    }
}
