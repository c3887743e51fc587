import AdminProtocol
import CustomerObjects
import CustomerSupport
import MailAuthentication
import MailValues
import NodeConfiguration
import Pacing
import SMTPProtocol
import SourceAddresses
import SourceWatch
import Testing

extension BothOrigins {
    private static let source = IPAddress.v4(0xC000_0201)

    private func plan(_ origin: Origin, source fields: CustomerFixture.Fields) throws -> NodePlan {
        var plan = try Site(
            origin, [(.source, "\(Self.source)", fields)],
            more: "credentials: {proxy: {user: relay, password-file: password}}",
            files: ["password": "secret"]
        ).plan
        plan.addSourceObjects()
        return plan
    }

    @Test(
        "a source address has a pool, a weight, a proxy with a login, and a warm-up",
        arguments: Origin.allCases)
    func sourceTerms(origin: Origin) throws {
        let plan = try plan(
            origin,
            source: [
                "pool": "bulk", "weight": 3, "helloName": "out.test", "via": "socks5://[::1]:1080",
                "credentials": "proxy", "warmUp": true,
            ])
        let source = try #require(plan.outbound.pools.sources[Self.source])
        #expect(source.helloName == "out.test" && source.proxy?.description == "socks5://[::1]:1080")
        #expect(source.proxy?.credentials?.password == "secret")
        #expect(plan.outbound.pools.pools == ["bulk": SourcePools.Pool([Self.source: 3])])
        #expect(plan.pace.warmUpAddresses == [Self.source])
    }

    @Test("a node uses a floating address only while it holds it", arguments: Origin.allCases)
    func floatingSource(origin: Origin) throws {
        var plan = try plan(origin, source: ["node": "mx2.example.org", "floating": true])
        #expect(plan.configuration.sources.floating == [Self.source: Domain("mx2.example.org")])
        #expect(plan.outbound.pools.sources.isEmpty && plan.pace.nodeAddresses == [Self.source])
        plan.addSourceObjects(floating: [Self.source])
        #expect(plan.outbound.pools.sources[Self.source]?.helloName == "mx2.example.org")
        #expect(plan.outbound.pools.pools[SourcePools.defaultName]?.weights == [Self.source: 1])
    }

    @Test("behind NAT, the records and the pools have the public address", arguments: Origin.allCases)
    func sourceBehindNAT(origin: Origin) throws {
        let plan = try plan(origin, source: ["local": "10.0.5.1"])
        #expect(plan.outbound.pools.sources[Self.source]?.local == IPAddress("10.0.5.1"))
        #expect(plan.outbound.pools.pools[SourcePools.defaultName]?.weights == [Self.source: 1])
        #expect(plan.configuration.publishedRecords(signer: .init()).sources.map(\.address) == [Self.source])
        #expect(plan.sources.privateAddresses(on: plan.configuration.hostname).isEmpty)
    }

    @Test("a source address with a wrong field is refused", arguments: Origin.allCases)
    func wrongSource(origin: Origin) {
        let cases: [CustomerFixture.Fields] = [
            ["floating": true], ["weight": 0], ["weight": 1001], ["pool": "Bulk"],
            ["via": "socks5://a:b@127.0.0.1:1080"],
            ["local": "eth0"], ["local": "fd00::1"], ["local": "10.0.5.1", "via": "socks5://127.0.0.1:1080"],
            ["local": "0.0.0.0", "node": "mx2.example.org", "floating": true],
            ["via": "socks5://127.0.0.1"], ["credentials": "proxy"],
            ["via": "socks5://127.0.0.1:1080", "credentials": "other"],
        ]
        for fields in cases { #expect(throws: (any Error).self) { try plan(origin, source: fields) } }
    }
}
