import MailValues

extension PostfixImport {
    /// The clients in `mynetworks`. If an entry is in doubt, the result has fewer clients than Postfix had.
    func trustedNetworks() -> (networks: Networks, doubts: [String]) {
        guard parameters.isSet("mynetworks") else {
            return (Networks(["127.0.0.1", "::1"].compactMap { Network($0) }), [])
        }
        var reader = TrustedNetworks()
        let list = MatchList(
            parameters["mynetworks"], at: parameters.place(of: "mynetworks"), machine: machine)
        for (pattern, isNegated) in list.entries where !reader.hasEnded {
            reader.add(pattern, isNegated: isNegated)
        }
        return (reader.networks, reader.doubts)
    }
}

private struct TrustedNetworks {
    private(set) var networks = Networks()
    private(set) var doubts: [String] = []
    private(set) var hasEnded = false
    private var excluded = Networks()
    private var count = 0

    mutating func add(_ pattern: MatchList.Pattern, isNegated: Bool) {
        switch pattern {
        case .word(let word): add(word, isNegated: isNegated)
        case .unknown(let obstacle, let mayExclude): doubt(obstacle.description, ends: mayExclude)
        case .table(let table) where table.kind == .constant:
            doubt("a `static:` table matches every client", ends: true)
        case .table(let table):
            for entry in table.entries where !hasEnded {
                if table.kind == .cidr, Network(postfix: entry.key) == nil {
                    return doubt("\(entry.place) is not a plain network", ends: isNegated)
                } else if table.kind == .indexed, IPAddress(entry.key)?.description != entry.key {
                    doubt(
                        "\(entry.place) is not a single address; Postfix finds no networks in such a table",
                        ends: isNegated)
                } else if entry.value.isEmpty, !isNegated {
                    doubt("Postfix ignores \(entry.place), because it has no value", ends: false)
                } else {
                    add(entry.key, isNegated: isNegated)
                }
            }
        }
    }

    private mutating func add(_ word: String, isNegated: Bool) {
        // Postfix compares such clients as IPv4, so this entry of Debian's main.cf matches nobody.
        guard !word.lowercased().hasPrefix("[::ffff:") else { return }
        guard let network = Network(postfix: word) else {
            let isName = word.domainPattern != nil && !word.utf8.allSatisfy { $0.isDigit || $0 == 0x2E }
            let cause =
                isName
                ? "is a host name, and Chappe needs addresses"
                : "is not a valid network, or has bits behind its prefix"
            return doubt("\(word.shown) \(cause)", ends: isNegated || !isName)
        }
        count += 1
        if count > ImportLimits.networks
            || max(networks.all.count, excluded.all.count) >= ImportLimits.networks
        {
            doubt("it has more than \(ImportLimits.networks) networks", ends: true)
        } else if isNegated {
            excluded.add(Networks([network]))
        } else if network.prefixLength < (network.address.isV4 ? 8 : 7) {
            doubt("\(network) would make the node an open relay", ends: false)
            networks.add(Networks.loopback.part(in: network).without(excluded))
        } else {
            networks.add(Networks([network]).without(excluded))
        }
    }

    private mutating func doubt(_ text: String, ends: Bool) {
        doubts.append(ends ? "\(text); the entries behind it are left out too" : text)
        hasEnded = hasEnded || ends
    }
}
