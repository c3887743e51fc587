import AdminProtocol
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import SourceWatch

extension Configuration {
    /// What `chappe doctor` reports about source addresses behind NAT.
    var natFindings: [Checkup.Finding] {
        let sources = sources
        // A smarthost may be in the same private network.
        let hidden: [IPAddress] =
            if case .mx = relay.routes.defaultRoute { sources.privateAddresses(on: hostname) } else { [] }
        let unnamed = hidden.map { address in
            let local =
                sources.addresses[address]?.source.proxy?.kind == .socks5
                ? "" : ", and set `local: \(address)`"
            return Checkup.Finding(
                .degraded,
                "the source address \(address) is private, so the node cannot notice if its public address is listed or blocked",
                advice:
                    "replace it by the public address that NAT translates it to\(local); see runbooks/source-addresses.md"
            )
        }
        return unnamed
            + sources.addressesWithSameLocal(on: hostname).map { group in
                Checkup.Finding(
                    .degraded,
                    "the source addresses \(group.map(\.description).joined(separator: ", ")) have the same local address, so "
                        + "their mail leaves from one public address",
                    advice: "give each its own `local` or `node`")
            }
    }
}
