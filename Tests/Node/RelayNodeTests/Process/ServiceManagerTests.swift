import Glibc
import Testing

@testable import RelayNode

@Suite("What the service manager is told") struct ServiceManagerTests {
    @Test("it waits as long as a stop or a slow start may take, whatever the unit says")
    func extendsTimeouts() throws {
        let name = "@chappe-test-\(getpid())-\(UInt64.random(in: 0 ... .max))"
        let socket = try #require(Self.listen(at: name))
        defer { close(socket) }
        let manager = ServiceManager { $0 == "NOTIFY_SOCKET" ? name : nil }
        manager.stopping(atMost: .seconds(240))
        #expect(Self.receive(socket) == "STOPPING=1\nEXTEND_TIMEOUT_USEC=240000000\nSTATUS=draining")
        manager.starting("waiting", atMost: .seconds(300))
        #expect(Self.receive(socket) == "EXTEND_TIMEOUT_USEC=300000000\nSTATUS=waiting")
    }

    /// An abstract socket: its name begins with NUL, and there is no file.
    private static func listen(at name: String) -> Int32? {
        let handle = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: [0] + name.utf8.dropFirst()) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.utf8.count)
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(handle, $0, length) }
        }
        return result == 0 ? handle : nil
    }

    /// A datagram is there as soon as it was sent.
    private static func receive(_ socket: Int32) -> String {
        var octets = [UInt8](repeating: 0, count: 4096)
        let count = recv(socket, &octets, octets.count, Int32(MSG_DONTWAIT))
        return String(decoding: octets.prefix(max(0, count)), as: UTF8.self)
    }
}
