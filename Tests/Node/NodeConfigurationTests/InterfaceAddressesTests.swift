import ConfigurationSupport
import MailValues
import NodeConfiguration
import Testing

@testable import HostSystem

@Suite("What counts as our own address")
struct InterfaceAddressesTests {
    @Test("an address that we listen on is ours")
    func keepsAddresses() {
        let address = IPAddress("203.0.113.5")!
        #expect(InterfaceAddresses.reachable(at: [address]) == [address])
    }

    @Test(
        "a wildcard is no address, and loopback is nobody's: an MX with 127.0.0.1 beside a good address keeps the good one",
        arguments: ["0.0.0.0", "::", "127.0.0.1", "127.7.7.7", "::1"])
    func leavesOutPlaceholders(_ text: String) throws {
        let address = IPAddress(text)!
        let reached = try #require(InterfaceAddresses.reachable(at: [address]))
        #expect(!reached.contains(address))
        #expect(reached.allSatisfy { $0.isV4 == address.isV4 && !"\($0)".hasPrefix("127.") })
    }

    @Test("a process that may not ask netlink finds the same addresses in the routing tables")
    func findsWithoutNetlink() throws {
        let named = try #require(InterfaceAddresses.named())
        let routed = try #require(InterfaceAddresses.routed())
        #expect(Set(routed) == Set(named))
    }

    @Test("of the routing tables only this machine's addresses are taken, not networks and broadcasts")
    func readsTables() {
        let trie = """
            Main:
              +-- 0.0.0.0/0 3 0 5
                 |-- 0.0.0.0
                    /0 universe UNICAST
                 |-- 192.0.2.0
                    /24 link UNICAST
                 |-- 192.0.2.2
                    /32 host LOCAL
                 |-- 192.0.2.255
                    /32 link BROADCAST
            Local:
                 |-- 192.0.2.2
                    /32 host LOCAL
            """
        #expect(InterfaceAddresses.localV4(in: trie) == [IPAddress("192.0.2.2")!])
        let table = "20010db8000000000000000000000002 04 40 00 82     eth0\nnonsense\n"
        #expect(InterfaceAddresses.localV6(in: table) == [IPAddress("2001:db8::2")!])
    }

    @Test("a wildcard on a system that names no addresses has no answer, which is not the answer \"none\"")
    func knowsThatItDoesNotKnow() {
        let address = IPAddress("203.0.113.5")!
        for listed in [nil, []] as [[IPAddress]?] {
            #expect(InterfaceAddresses.reachable(at: [.v4(0)], listing: { listed }) == nil)
            #expect(InterfaceAddresses.reachable(at: [address], listing: { listed }) == [address])
        }
    }

    @Test(
        "a node that cannot know its addresses does not start, unless they are listed: it could mail itself",
        arguments: [("", 1), ("delivery: {own-addresses: [203.0.113.5]}", 0)])
    func refusesToGuess(_ extra: String, _ count: Int) throws {
        let configuration = try ConfigurationFixture.parse(ConfigurationFixture.text(extra))
        let reader = PlanReader(configuration: configuration)
        #expect(reader.listenerAddresses(reachable: { _ in nil }) == [])
        #expect(reader.problems.all.count == count)
        #expect(reader.problems.all.allSatisfy { $0.message.contains("AF_NETLINK") })
    }
}
