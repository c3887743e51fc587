import MailValues
import SourceAddresses
import Testing

@testable import SourceWatch

@Suite("Source addresses behind NAT")
struct NATTests {
    private let local = IPAddress.v4(0x0A00_0501)

    @Test("two nodes have the same private address, and only the listed public one goes out of use")
    func listing() async {
        let fixture = WatchFixture(missing: WatchFixture.address(3)) { settings in
            for number in [1, 3] { settings.addresses[WatchFixture.address(number)]?.source.local = local }
        }
        fixture.list(1)
        await fixture.run(10)
        #expect(fixture.unused(on: 0) == [1] && fixture.unused(on: 1) == [1])
    }

    @Test("an address is missing if the host lacks its local form")
    func missing() async {
        let fixture = WatchFixture(missing: local) {
            $0.addresses[WatchFixture.address(1)]?.source.local = local
        }
        await fixture.run(1)
        #expect(fixture.unused(on: 0) == [1])
    }

    @Test("only a node's own addresses count as private, or as having the same local address")
    func mistakes() {
        var (settings, own) = (SourceSettings(), Domain("mx1"))
        for (number, node) in [(1, own), (2, own), (3, Domain("mx2"))] {
            settings.addresses[WatchFixture.address(number), default: .init()].node = node
            settings.addresses[WatchFixture.address(number)]?.source.local = local
        }
        settings.addresses[.v4(0x0A00_0502), default: .init()].node = own
        #expect(settings.addressesWithSameLocal(on: own) == [[1, 2].map(WatchFixture.address)])
        #expect(settings.privateAddresses(on: own) == [.v4(0x0A00_0502)])
        own = Domain("mx2")
        #expect(
            settings.addressesWithSameLocal(on: own).isEmpty && settings.privateAddresses(on: own).isEmpty)
    }
}
