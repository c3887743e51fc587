import ConfigurationSupport
import LocalSubmission
import MailValues
import NodeConfiguration
import Testing

@testable import RelayNode

@Suite("Mail of local programs, by configuration")
struct LocalMailTests {
    private static func text(_ listener: String, _ more: String = "") -> String {
        ConfigurationFixture.text("  - {kind: inside, \(listener)}\n\(more)")
    }

    @Test(
        "goes to no listener that awaits a PROXY header from this machine",
        arguments: [
            ("address: \"127.0.0.1:26\", proxy-protocol-from: [127.0.0.0/8]", nil),
            ("address: \"0.0.0.0:26\", proxy-protocol-from: [127.0.0.1]", nil),
            ("address: \"[::1]:26\", proxy-protocol-from: [\"::1\"]", nil),
            ("address: \"127.0.0.1:26\", proxy-protocol-from: [10.0.0.0/8]", "127.0.0.1:26"),
            ("address: [\"127.0.0.1:26\", \"[::1]:26\"], proxy-protocol-from: [127.0.0.1]", "[::1]:26"),
        ] as [(String, String?)])
    func proxies(_ listener: String, _ address: String?) throws {
        let configuration = try ConfigurationFixture.parse(Self.text(listener))
        let best = InsideAddress.best(of: configuration.listeners.map { ($0, $0.endpoints[0].port) })
        #expect(best?.description == address)
    }

    @Test("that would all be refused is a warning")
    func rights() {
        let listener = "address: \"127.0.0.1:26\""
        let problems = ConfigurationFixture.problems(Self.text(listener))
        #expect(problems.count == 1 && problems[0].contains("`relay.networks` is empty"), "\(problems)")
        #expect(ConfigurationFixture.problems(Self.text(listener, "relay: {networks: [127.0.0.1]}\n")) == [])
    }

    @Test("finds the node's address in the service's folder too, wherever the socket is")
    func folders() {
        let usual = "/run/chappe/admin.sock"
        #expect(InsideAddress.folders(socket: usual, runtime: nil) == ["/run/chappe"])
        #expect(InsideAddress.folders(socket: usual, runtime: "/run/chappe") == ["/run/chappe"])
        #expect(
            InsideAddress.folders(socket: "/opt/a.sock", runtime: "/run/chappe:/run/b") == [
                "/opt", "/run/chappe",
            ])
    }
}
