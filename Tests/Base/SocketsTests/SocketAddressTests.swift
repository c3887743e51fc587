import Glibc
import MailValues
import Sockets
import Testing

struct SocketAddressTests {
    @Test("a bound socket reports its address, and a second bind to it returns the error")
    func binds() throws {
        let loopback = SocketAddress(.v4(0x7F00_0001), port: 0)
        let (first, second) = (loopback.makeSocket(), loopback.makeSocket())
        defer { for descriptor in [first, second] { close(descriptor) } }
        #expect(loopback.pass { bind(first, $0, $1) } == 0)
        let bound = try #require(SocketAddress(localOf: first))
        #expect(bound.address == loopback.address && bound.port != 0)
        #expect(bound.pass { bind(second, $0, $1) } == EADDRINUSE)
    }
}
