import DNSRecords
import MailValues
import TestSupport
import Testing
import TransportSecurity

@Suite("Finding TLSA records")
struct DANEPolicyTests {
    private static func record(
        _ usage: UInt8, _ selector: UInt8, _ type: UInt8, octets: Int = 32
    ) -> TLSARecord {
        TLSARecord(
            usage: usage, selector: selector, matchingType: type,
            association: .init(repeating: 10, count: octets))
    }

    @Test(
        "the base domain is the end of a signed chain of aliases, or else the host itself",
        arguments: [
            (nil, ["mx.a", "_25._tcp.mx.a"], "mx.a"), (nil, ["mx.a"], nil), (nil, ["_25._tcp.mx.a"], nil),
            ("mx.b", ["mx.a", "mx.b", "_25._tcp.mx.a", "_25._tcp.mx.b"], "mx.b"),
            ("mx.b", ["mx.a", "mx.b", "_25._tcp.mx.a"], "mx.a"),
            ("mx.b", ["mx.a", "_25._tcp.mx.a", "_25._tcp.mx.b"], "mx.a"),
            ("mx.b", ["mx.b", "_25._tcp.mx.a", "_25._tcp.mx.b"], nil),
        ] as [(String?, Set<String>, String?)])
    func baseDomain(alias: String?, signed: Set<String>, base: String?) async throws {
        let resolver = ZoneResolver { zone in
            (zone.addresses["mx.a"], zone.aliases["mx.a"], zone.signed) = ([.v4(1)], alias, signed)
            zone.tlsa = ["_25._tcp.mx.a": [Self.record(3, 1, 1)], "_25._tcp.mx.b": [Self.record(3, 1, 1)]]
        }
        let answer = try await resolver.danePolicy(
            of: "mx.a", port: 25, addresses: resolver.addressesV4("mx.a"))
        #expect(answer.values.first?.baseDomain == base)
    }

    @Test("a failed TLSA lookup matters only in a signed zone", arguments: [true, false])
    func failure(isSigned: Bool) async {
        let resolver = ZoneResolver { $0.errors["_25._tcp.mx.a"] = .temporary(detail: "SERVFAIL") }
        let addresses = DNSAnswer<IPAddress>(values: [.v4(1)], isSecure: isSigned, timeToLive: .zero)
        #expect(
            (try? await resolver.danePolicy(of: "mx.a", port: 25, addresses: addresses)) == nil
                ? isSigned : !isSigned)
    }

    @Test("unusable records cannot push out a usable one")
    func usable() {
        let useless = [
            Self.record(1, 1, 1), Self.record(3, 2, 1), Self.record(3, 1, 2), Self.record(3, 1, 9),
            Self.record(2, 0, 0),
        ]
        #expect(DANEPolicy(baseDomain: "a", records: useless).usableRecords.isEmpty)
        let many =
            Array(repeating: useless[0], count: DANEPolicy.recordsMost) + [Self.record(3, 1, 2, octets: 64)]
        let policy = DANEPolicy(baseDomain: "a", records: many)
        #expect(policy.records.count == DANEPolicy.recordsMost && policy.usableRecords.count == 1)
        #expect(policy.lines[0].hasPrefix("3 1 2 0A0A"))
    }
}
