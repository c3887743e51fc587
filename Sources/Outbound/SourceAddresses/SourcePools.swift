package import MailValues
package import SMTPProtocol

/// The source addresses that one node may use, and their pools.
package struct SourcePools: Sendable, Equatable {
    /// The pool of mail that names no pool, or one that no longer exists.
    package static let defaultName = "default"

    package struct Source: Sendable, Equatable {
        /// Nil means the node's own EHLO name.
        package var helloName: String?
        package var proxy: OutboundProxy?
        /// Behind NAT: the address that connections are bound to. Everything else uses the public one.
        package var local: IPAddress?

        package init(helloName: String? = nil, proxy: OutboundProxy? = nil) {
            self.helloName = helloName
            self.proxy = proxy
        }
    }

    package struct Pool: Sendable, Equatable {
        /// What happens if every address is listed, or refused by the provider.
        package enum Fallback: String, Sendable, CaseIterable {
            case hold
            case leastBad = "least-bad"
        }

        package static let weightHighest = 1000

        /// Weights by address.
        package var weights: [IPAddress: Int]
        package var fallback: Fallback

        package init(_ weights: [IPAddress: Int] = [:], fallback: Fallback = .hold) {
            self.weights = weights
            self.fallback = fallback
        }
    }

    package var sources: [IPAddress: Source] = [:]
    /// Without a default pool, its mail leaves from the node's standard address.
    package var pools: [String: Pool] = [:]

    package init() {}

    package subscript(name: String) -> Pool? { pools[name] ?? pools[Self.defaultName] }

    package enum Change: Sendable {
        case same
        /// The pool has further addresses, or other weights.
        case widened
        /// It has lost an address, or one connects differently, such as with a corrected password for its proxy.
        case replaced
    }

    package func change(of name: String, since old: SourcePools) -> Change {
        guard let new = self[name], let before = old[name] else {
            return self[name] == old[name] ? .same : .replaced
        }
        guard before.weights.keys.allSatisfy({ new.weights[$0] != nil && sources[$0] == old.sources[$0] })
        else {
            return .replaced
        }
        return new == before ? .same : .widened
    }
}

extension [IPAddress] {
    /// IPv4 first, each family in numeric order.
    package var inOrder: [IPAddress] {
        sorted { $0.isV4 == $1.isV4 ? $0.octets.lexicographicallyPrecedes($1.octets) : $0.isV4 }
    }
}
