import SMTPProtocol
import TestSupport
import Testing

@testable import SMTPTransport

@Suite struct TLSConnectionTests {
    @Test("both sides agree on the facts, and on the value that binds a login to the connection")
    func agrees() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        let client = try #require(pair.clientFacts)
        let server = try #require(pair.serverFacts)
        #expect(client.version == "TLSv1.3")
        #expect(server.version == "TLSv1.3")
        #expect(client.cipher == server.cipher)
        #expect(client.exporter.count == 32)
        #expect(client.exporter == server.exporter)
        #expect(server.serverName == "mx.example.test")
        #expect(server.peerFingerprint == nil)
        #expect(client.peerFingerprint?.count == 64)
        #expect(pair.client.seen.handshakes.count == 1 && pair.server.seen.handshakes.count == 1)
    }

    @Test("two connections have different values to bind a login to")
    func exporterIsUnique() throws {
        let (server, client) = (try TLSServerContext.fixture(), try TLSClientContext.fixture())
        let pairs = (0..<2).map { _ in TLSPair(server: server, client: client) }
        for pair in pairs { pair.carry() }
        #expect(pairs[0].serverFacts?.exporter != pairs[1].serverFacts?.exporter)
    }

    @Test("octets pass both ways whole, however the wire cuts them", arguments: [1, 2, 5, 100, 8_192, .max])
    func passes(slice: Int) throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        let body = (0..<40_000).map { UInt8(truncatingIfNeeded: $0 &* 31) }
        // Written before the handshake: it waits for it.
        pair.client.connection.send(body)
        pair.carry(slice: slice)
        #expect(pair.server.seen.octets == body)
        pair.server.connection.send(body)
        pair.carry(slice: slice)
        #expect(pair.client.seen.octets == body)
        #expect(pair.client.seen.errors.isEmpty && pair.server.seen.errors.isEmpty)
    }

    @Test("one send is one write on the socket")
    func flushesOnce() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        // The session ticket leaves with the first reply.
        pair.server.send("220 mx.example.test\r\n")
        let first = try #require(pair.server.nextWrite())
        #expect(pair.server.nextWrite() == nil)
        pair.server.send("220 mx.example.test\r\n")
        let second = try #require(pair.server.nextWrite())
        // A record with a ticket has 22 octets of framing, and at least a session id of 32.
        #expect(first.count >= second.count + 22 + 32)
        pair.server.connection.send([UInt8](repeating: 0x61, count: 50_000))
        let wire = try #require(pair.server.nextWrite())
        #expect(pair.server.nextWrite() == nil)
        #expect(wire.count > 50_000 && wire.count < 50_300)
    }

    @Test(
        "a session stays resumable after a hang-up, unless clients are asked for certificates",
        arguments: [false, true])
    func keepsSessions(asksForCertificates: Bool) throws {
        let context: TLSServerContext =
            try asksForCertificates ? .fixture(clients: .asked(authorities: nil)) : .fixture()
        let pair = try TLSPair(server: context, client: .fixture())
        pair.carry()
        pair.server.connection.end(.closedByPeer)
        let isCached = TLSServerContext.cachesSessions && !asksForCertificates
        #expect(context.resumableSessionCount == (isCached ? 1 : 0))
    }

    @Test("output before the end of the handshake is never sent in clear")
    func nothingInClear() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.server.send("early")
        pair.server.connection.close(after: Array("421 stopping".utf8))
        #expect(pair.server.nextWrite() == nil)
    }

    @Test("a last reply shares a write with the end of the session")
    func endsInOneWrite() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        pair.server.send("220 mx.example.test\r\n")
        pair.carry()
        pair.server.connection.close(after: Array("221 bye\r\n".utf8))
        let wire = try #require(pair.server.nextWrite())
        #expect(pair.server.nextWrite() == nil)
        pair.client.feed(wire)
        #expect(pair.client.seen.octets.suffix(9) == Array("221 bye\r\n".utf8))
        #expect(pair.client.seen.errors.isEmpty && pair.client.seen.isClosed)
    }

    @Test("closing says so to the peer, which closes too")
    func closes() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        pair.client.send("QUIT\r\n")
        pair.client.connection.close()
        pair.carry()
        #expect(pair.server.seen.octets == Array("QUIT\r\n".utf8))
        #expect(pair.server.seen.errors.isEmpty)
        #expect(pair.server.seen.isClosed)
    }

    @Test("plain text in place of a handshake fails it, with an alert and without a crash")
    func refusesPlainText() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        _ = pair.client.nextWrite()
        pair.server.feed(Array("EHLO client.example.test\r\n".utf8))
        #expect(pair.serverFacts == nil)
        #expect(pair.server.seen.errors.count == 1)
        #expect(pair.server.seen.isClosed)
    }

    @Test("a record that was tampered with ends the session and delivers nothing")
    func refusesForgery() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        pair.client.send("MAIL FROM:<>\r\n")
        var wire = try #require(pair.client.nextWrite())
        wire[9] ^= 1
        pair.server.feed(wire)
        #expect(pair.server.seen.octets.isEmpty)
        #expect(pair.server.seen.errors.count == 1)
        #expect(pair.server.seen.isClosed)
    }

    @Test("a connection lost in the middle of the handshake fails it")
    func losesConnection() throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.client.peerHangsUp()
        pair.client.turn()
        #expect(pair.clientFacts == nil && pair.client.seen.reasons == [.closedByPeer])
    }

    @Test("random octets at any moment never crash a server", arguments: 0..<200 as Range<UInt64>)
    func survivesNoise(seed: UInt64) throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        var state = seed &* 0x9E37_79B9_7F4A_7C15 | 1
        func next() -> UInt64 {
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            return state
        }
        if next() % 2 == 0 { pair.carry() }
        pair.client.send("NOOP\r\n")
        while var wire = pair.client.nextWrite() {
            for _ in 0...(next() % 3) {
                let index = Int(next() % UInt64(wire.count))
                wire[index] = UInt8(truncatingIfNeeded: next() >> 9)
            }
            pair.server.feed(wire)
        }
        let seen = pair.server.seen.octets
        #expect(seen.isEmpty || seen == Array("NOOP\r\n".utf8))
    }

    @Test("a session ends when its alerts and tickets pass their limit", arguments: [false, true])
    func controlRecords(isAtLimit: Bool) throws {
        let pair = try TLSPair(server: .fixture(), client: .fixture())
        pair.carry()
        if isAtLimit { pair.server.connection.tls?.controlOctets = TLSSession.controlOctetsLimit }
        pair.client.send("no reply follows, so the ticket is sent alone")
        pair.carry()
        #expect(pair.server.seen.isClosed == isAtLimit)
    }
}
