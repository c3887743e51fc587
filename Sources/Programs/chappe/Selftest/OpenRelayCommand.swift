import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues
import RoutingPolicy

/// `chappe selftest open-relay`
struct OpenRelayCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "open-relay", abstract: "Check that a node refuses to relay mail for untrusted clients.",
        discussion: """
            Run it from a machine outside `relay.networks`. Or run it on the node's machine with --as and an \
            untrusted address; the listener's `xclient-from` must allow that. If the node accepts a test \
            message, it tries to deliver it to the --target domain. With --as and access to the admin \
            socket, `relay.shared-networks` are tested too.

            The node treats the test as an attack: it delays its replies to the client address, and may \
            block it for a while. Use an address that sends no real mail, or run `chappe host release` \
            afterwards.

            Exits 0 if all attempts were refused, 1 if a result is inconclusive, 2 if an attempt was \
            accepted.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Option(name: .long, help: "IP address of the node.") var host = "127.0.0.1"
    @Option(name: .long, help: "The port of a listener without implicit TLS.") var port: UInt16 = 25
    @Option(name: .customLong("from-address"), help: "Local IP address to connect from.")
    var source: String?
    @Option(name: .customLong("as"), help: "Client IP address to claim with XCLIENT.")
    var claimedAddress: String?
    @Option(
        name: .customLong("domain"),
        help: "One of the node's relay domains. Default: read from the admin socket.")
    var ownDomain: String?
    @Option(name: .customLong("user"), help: "Local part of a valid recipient in --domain.") var ownUser =
        "postmaster"
    @Option(name: .customLong("target"), help: "Outside domain that the test tries to relay to.")
    var target = "relay-test.example"
    @Option(name: .long, help: "Seconds to wait for a reply.") var timeout = 60
    @Option(name: .long, help: "Number of parallel connections.") var sessions = Attacks.sessionsDefault

    func validate() throws {
        for (name, text) in [("--from-address", source), ("--as", claimedAddress)] {
            if let text, IPAddress(text) == nil {
                throw ValidationError("\(name) is not an IP address: \"\(text)\"")
            }
        }
        guard IPAddress(host) != nil else {
            throw ValidationError("--host must be an IP address, not a name")
        }
        guard (1...3600).contains(timeout) else { throw ValidationError("--timeout must be from 1 to 3600") }
        guard (1...Attacks.sessionsMost).contains(sessions) else {
            throw ValidationError("--sessions must be from 1 to \(Attacks.sessionsMost)")
        }
    }

    func perform(on screen: Screen) throws -> Outcome {
        let facts = nodeFacts(on: screen)
        // A pattern such as `.example.org` cannot be used in an address.
        let relayed = facts?.relayDomains.first { !$0.hasPrefix(".") && !$0.contains("*") }
        guard let address = IPAddress(host), let domain = ownDomain ?? relayed ?? facts?.hostname else {
            throw Complaint(
                "cannot read the relay domains from \(node.client.path): add --domain",
                .usage)
        }
        let parties = OpenRelayTrick.Parties(
            ownDomain: domain, ownUser: ownUser, ownHost: facts?.hostname ?? domain, ownAddress: address,
            targetDomain: target)
        let attack = RelayAttack(
            address: address, port: port, source: source.flatMap { IPAddress($0) }, timeoutSeconds: timeout)
        let stranger = claimedAddress.flatMap { IPAddress($0) }
        var results = [attack.control(parties, as: stranger)]
        // If the control attempt gets no reply, all others would time out too.
        guard results[0].verdict != .unreachable else {
            throw Complaint("cannot talk to \(host) port \(port): \(results[0].reply)", .unreachable)
        }
        let isLocal = stranger == nil && (attack.source ?? address).isLocalhost
        let tricks = OpenRelayTricks.all.map { trick in
            { @Sendable in attack.attempt(trick, parties, as: stranger) }
        }
        results += Attacks(sessions: sessions, progressLine: ProgressLine(on: screen)).run(
            tricks + tenants(facts, attack, parties, on: screen))
        try SelftestPage.tell(results, isLocal: isLocal, form, on: screen)
        return SelftestPage.outcome(results)
    }

    /// Nil if the local node does not answer. That is no error, because the tested node may be on another machine.
    private func nodeFacts(on screen: Screen) -> SelftestFacts? {
        do throws(AdminClient.Failure) {
            return try node.client.with(timeout: .seconds(timeout)).get(Routes.selftest)
        } catch {
            if case .frozen = error { screen.warn("chappe: \(Complaint(error).message)") }
            return nil
        }
    }

    /// Attempts that pose as other tenants of shared networks. They need XCLIENT.
    private func tenants(
        _ facts: SelftestFacts?, _ attack: RelayAttack, _ parties: OpenRelayTrick.Parties, on screen: Screen
    ) -> [@Sendable () -> RelayAttack.Result] {
        guard let facts else {
            screen.warn("shared networks were not tried: the node's admin socket does not answer")
            return []
        }
        guard !facts.sharedNetworks.isEmpty else { return [] }
        guard claimedAddress != nil else {
            screen.warn("shared networks were not tried: add --as, so that XCLIENT is used")
            return []
        }
        return facts.sharedNetworks.flatMap { shared in
            TenantTrick.all(for: shared, parties).map { trick in
                { @Sendable in attack.attempt(trick, from: shared.network) }
            }
        }
    }
}
