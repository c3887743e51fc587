import Glibc
import MailValues
import NIOCore
import PeerSockets
import Sockets
import Testing

@Suite("Connections to neighbours")
struct PeerSocketTests {
    private let client: PeerSocket
    private let server: PeerSocket

    init() async throws {
        let loopback = Sockets.SocketAddress(.v4(0x7F00_0001), port: 0)
        let descriptor = loopback.makeSocket()
        try #require(loopback.pass { bind(descriptor, $0, $1) } == 0 && listen(descriptor, 1) == 0)
        let port = try #require(Sockets.SocketAddress(localOf: descriptor)?.port as UInt16?)
        let (accepted, feed) = AsyncStream.makeStream(of: PeerSocket.self)
        let listener = try await PeerSocket.accept(at: descriptor) { feed.yield($0) }
        defer { listener.close(promise: nil) }
        client = try await .connect(to: .tcp(host: "127.0.0.1", port: port), timeout: .seconds(600))
        server = try #require(await accepted.first { _ in true })
    }

    private func line() async throws -> String {
        String(decoding: try await client.readLine(octetsLongest: 5), as: UTF8.self)
    }

    @Test("lines end with LF or CRLF, may arrive in pieces, and have a limit")
    func lines() async throws {
        try await server.write(Array("one\r\n\nfo".utf8))
        #expect(try await [line(), line()] == ["one", ""])
        try await server.write(Array("ur\nseven\n".utf8))
        #expect(try await line() == "four")
        await #expect(throws: NeighbourFailure("it sent a line that is longer than 5 bytes")) {
            try await line()
        }
    }

    @Test("a line without its end is no answer")
    func cut() async throws {
        try await server.write(Array("a\nOK".utf8))
        server.close()
        #expect(try await line() == "a")
        await #expect(throws: PeerSocket.closed) { try await line() }
    }

    @Test("a time limit ends the wait and closes the connection")
    func deadline() async {
        await #expect(throws: NeighbourFailure("no answer within 1 ms", isTimeout: true)) {
            try await client.within(.milliseconds(1)) { () async throws(NeighbourFailure) in
                try await client.readLine(octetsLongest: 5)
            }
        }
        #expect(await server.read() == nil)
    }

    @Test("an idle connection notices input and its end", arguments: [[1], nil] as [[UInt8]?])
    func idle(_ input: [UInt8]?) async throws {
        #expect(client.isQuiet)
        if let input { try await server.write(input) } else { server.close() }
        while client.isQuiet { await Task.yield() }
        #expect(await client.read() == input)
    }
}
