import RoutingPolicy
import Testing

@Suite("The size of RelayDomain")
struct RelayDomainSizeTests {
    @Test("it is one reference, because each message copies it many times")
    func size() { #expect(MemoryLayout<RelayDomain>.size == MemoryLayout<AnyObject>.size) }
}
