import MailValues

/// A set of addresses, as networks that can be written into the configuration.
struct Networks: Equatable {
    static let loopback = Networks([
        Network(.v4(0x7F00_0000), prefixLength: 8), Network(.v6(high: 0, low: 1), prefixLength: 128),
    ])

    private(set) var all: [Network]

    init(_ networks: [Network] = []) { all = networks }

    var isEmpty: Bool { all.isEmpty }
    var texts: [String] { all.map { $0.prefixLength == $0.address.bitWidth ? "\($0.address)" : "\($0)" } }

    /// Beyond the limit, networks are dropped: fewer clients may relay, never more.
    mutating func add(_ other: Networks) {
        for network in other.all where all.count < ImportLimits.networks {
            if !all.contains(where: { $0.covers(network) }) { all.append(network) }
        }
    }

    func part(in network: Network) -> Networks {
        Networks(all.contains { $0.covers(network) } ? [network] : all.filter(network.covers))
    }

    func part(in other: Networks) -> Networks { Networks(other.all.flatMap { part(in: $0).all }) }

    func without(_ other: Networks) -> Networks {
        other.all.reduce(self) { rest, hole in
            guard rest.all.contains(where: { $0.covers(hole) || hole.covers($0) }) else { return rest }
            return Networks(Array(rest.all.flatMap { $0.without(hole) }.prefix(ImportLimits.networks)))
        }
    }
}

extension Network {
    /// `192.0.2.0/24`, `[2001:db8::]/32` or an address. As in Postfix, bits behind the prefix must be zero.
    init?(postfix text: String) {
        let plain = text.hasPrefix("[") ? text.filter { $0 != "[" && $0 != "]" } : text
        guard let network = Network(plain), IPAddress(plain.prefix { $0 != "/" }) == network.address,
            network.address.isV4 != plain.contains(":")
        else { return nil }
        self = network
    }

    fileprivate func covers(_ other: Network) -> Bool {
        prefixLength <= other.prefixLength && contains(other.address)
    }

    /// For each bit between the two prefixes, the half that does not contain the hole.
    fileprivate func without(_ hole: Network) -> [Network] {
        guard !hole.covers(self) else { return [] }
        guard covers(hole) else { return [self] }
        return (prefixLength..<hole.prefixLength).compactMap { bit in
            var octets = hole.address.octets
            octets[bit / 8] ^= 0x80 >> UInt8(bit % 8)
            guard let address = IPAddress(octets: octets), address.isV4 == hole.address.isV4 else {
                return nil
            }
            return Network(address, prefixLength: bit + 1)
        }
    }
}
