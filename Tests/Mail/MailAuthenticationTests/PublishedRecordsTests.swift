import Cryptography
import DNSRecords
import MailAuthentication
import MailValues
import TestSupport
import Testing

@Suite("The node's own DNS records")
struct PublishedRecordsTests {
    private let own = IPAddress.v4(0xC633_6407)

    private func problems(
        sendsDirectly: Bool = true, _ change: (inout ZoneResolver.Zone) -> Void
    ) async -> [String] {
        var records = PublishedRecords(hostname: "mx.a.example")
        (records.domains, records.sendsDirectly) = ([("a.example", true, [])], sendsDirectly)
        let resolver = ZoneResolver()
        resolver.change {
            $0.addresses = ["mx.a.example": [own], "mail.a.example": [own]]
            $0.names[own] = ["mx.a.example"]
            $0.mx["a.example"] = [MXRecord(preference: 10, exchange: "mail.a.example")]
            $0.txt["a.example"] = [Array("v=spf1 a:mx.a.example ~all".utf8)]
            $0.txt["_dmarc.a.example"] = [Array("v=DMARC1; p=none".utf8)]
            change(&$0)
        }
        return await records.problems(resolver: resolver).map(\.what)
    }

    @Test("each missing or wrong record is one problem")
    func finds() async {
        #expect(await problems { _ in } == [])
        #expect(await problems { $0.mx = [:] } == ["no MX record of a.example leads to this node"])
        #expect(
            await problems { $0.names = [:] } == ["198.51.100.7 has no PTR record with the name mx.a.example"]
        )
        #expect(
            await problems { $0.txt = [:] } == [
                "a.example has no SPF record", "a.example has no valid DMARC record",
            ])
        #expect(
            await problems { $0.txt["a.example"] = [Array("v=spf1 -all".utf8)] }
                == ["the SPF record of a.example does not allow 198.51.100.7"])
        #expect(
            await problems { $0.txt["a.example"]?.append(Array("v=spf1 mx".utf8)) }.joined().contains(
                "cannot be used"))
    }

    @Test("the advice keeps a DKIM record that another server may need")
    func otherKey() async {
        let keys = ["a", "a", "b"].map {
            DKIMSigningKey(domain: "a.example", selector: $0, key: .generate(.ed25519))
        }
        var records = PublishedRecords(hostname: "mx.a.example")
        records.domains = [("a.example", false, [keys[1], keys[2]])]
        let resolver = ZoneResolver()
        resolver.change { $0.txt[keys[0].recordName] = [Array(keys[0].record.utf8)] }
        let found = await records.problems(resolver: resolver).filter { $0.record.contains("DKIM1") }
        #expect(found.map { $0.advice.contains("chappe dkim rotate a.example") } == [true, false])
    }

    @Test("behind a smarthost, the node needs no PTR record and no place in SPF")
    func smarthost() async {
        let found = await problems(sendsDirectly: false) {
            ($0.names, $0.txt["a.example"]) = ([:], [Array("v=spf1 ip4:203.0.113.1 -all".utf8)])
        }
        #expect(found == [])
    }
}
