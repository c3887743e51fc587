import MailValues
import SMTPProtocol
import Testing

@Suite("The handshake with an outbound proxy")
struct ProxyHandshakeTests {
    private static let request: [UInt8] = [5, 1, 0, 1, 198, 51, 100, 7, 0, 25]

    private func actions(
        _ kind: OutboundProxy.Kind, user: String? = nil, _ input: [UInt8], cut: Int = 0
    ) -> [ProxyHandshake.Action] {
        var target = DialTarget(
            address: .v4(0xC633_6407), port: 25, hostName: "mx", source: .v4(0xC000_020A), helloName: "out")
        var proxy = OutboundProxy(kind, address: .v4(0x0A00_0009), port: 1080)
        proxy.credentials = user.map { .init(user: $0, password: "pw") }
        target.proxy = proxy
        guard var handshake = ProxyHandshake(target) else { return [] }
        return handshake.start() + handshake.receive(input[..<cut]) + handshake.receive(input[cut...])
    }

    @Test(
        "SOCKS5 connects however the answers are cut, and passes on an early greeting",
        arguments: [[1, 0, 0, 0, 0], [3, 2, 0x61, 0x62], [4] + [UInt8](repeating: 0, count: 16)] as [[UInt8]])
    func connects(bound: [UInt8]) {
        let answers: [UInt8] = [5, 0, 5, 0, 0] + bound + [0, 9]
        for cut in 0..<answers.count {
            #expect(
                actions(.socks5, answers + [0x32], cut: cut) == [
                    .send([5, 1, 0]), .send(Self.request), .established(rest: [0x32]),
                ])
        }
    }

    @Test("SOCKS5 logs in if the proxy asks for it")
    func login() {
        #expect(
            actions(.socks5, user: "u", [5, 2, 1, 0]) == [
                .send([5, 2, 0, 2]), .send([1, 1, 0x75, 2, 0x70, 0x77]), .send(Self.request),
            ])
    }

    @Test(
        "a failure names the proxy and the cause",
        arguments: [
            ([5, 0xFF], "requires a login, or does not allow this node"),
            ([5, 2, 1, 1], "refuses the user or the password"),
            ([5, 0, 5, 5], "reports: connection refused"),
            (Array("220 mx".utf8), "does not answer in SOCKS5"),
        ] as [([UInt8], String)])
    func failure(input: [UInt8], cause: String) {
        #expect(
            actions(.socks5, user: "u", input).last
                == .failed(detail: "the proxy socks5://10.0.0.9:1080 \(cause)"))
    }

    @Test("the PROXY header names the source address and the next hop")
    func header() throws {
        let actions = actions(.proxyV2, [])
        guard case .send(let octets) = actions.first,
            case .header(let header, octets.count) = octets.withUnsafeBytes(ProxyHeader.parse)
        else { return #expect(Bool(false), "\(actions)") }
        let endpoints = try #require(header.endpoints)
        #expect(
            "\(endpoints.source) \(endpoints.destination):\(endpoints.destinationPort)"
                == "192.0.2.10 198.51.100.7:25")
        #expect(actions.last == .established(rest: []))
    }
}
