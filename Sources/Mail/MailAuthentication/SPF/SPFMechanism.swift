import MailValues

/// One test of the client's address (RFC 7208 §5). A nil target means the domain of the record.
enum SPFMechanism {
    case all
    case network(Network)
    case include(SPFMacroString)
    case exists(SPFMacroString)
    case a(SPFMacroString?, PrefixLengths)
    case mx(SPFMacroString?, PrefixLengths)
    case ptr(SPFMacroString?)

    struct PrefixLengths {
        var v4 = 32
        var v6 = 128

        func network(around address: IPAddress) -> Network {
            Network(address, prefixLength: address.isV4 ? v4 : v6)
        }
    }

    /// Also true for a quarter of all addresses, because spammers split the range to hide it.
    var matchesEverybody: Bool {
        switch self {
        case .all: true
        case .network(let network): network.prefixLength <= 2
        case .include, .exists, .a, .mx, .ptr: false
        }
    }

    init?(_ octets: ArraySlice<UInt8>) {
        let keyword = octets.prefix { $0.isLetter || $0.isDigit }
        let name = keyword.lowerCaseText
        var rest = octets[keyword.endIndex...]
        if name == "ip4" || name == "ip6" {
            guard rest.popFirst() == 0x3A, let network = Self.network(rest, v4: name == "ip4") else {
                return nil
            }
            self = .network(network)
            return
        }
        var lengths = PrefixLengths()
        if name == "a" || name == "mx" {
            lengths.v6 = Self.removeLength(from: &rest, after: "//", most: 128)
            lengths.v4 = Self.removeLength(from: &rest, after: "/", most: 32)
        }
        let target = rest.first == 0x3A ? SPFMacroString(domain: rest.dropFirst()) : nil
        guard rest.isEmpty || target != nil else { return nil }
        switch (name, target) {
        case ("all", nil): self = .all
        case ("include", let target?): self = .include(target)
        case ("exists", let target?): self = .exists(target)
        case ("a", _): self = .a(target, lengths)
        case ("mx", _): self = .mx(target, lengths)
        case ("ptr", _): self = .ptr(target)
        default: return nil
        }
    }

    private static func network(_ octets: ArraySlice<UInt8>, v4: Bool) -> Network? {
        var rest = octets
        let length = removeLength(from: &rest, after: "/", most: v4 ? 32 : 128)
        guard rest.contains(0x3A) != v4, var address = IPAddress(rest.text) else { return nil }
        // RFC 7208 §5: only ip4 matches an IPv4 client, so a mapped address stays IPv6.
        if !v4, case .v4(let bits) = address { address = .v6(high: 0, low: 0xFFFF_0000_0000 | UInt64(bits)) }
        return Network(address, prefixLength: length)
    }

    /// Returns `most` if there is no valid prefix length. An invalid one stays in `rest`, which then fails to parse.
    private static func removeLength(from rest: inout ArraySlice<UInt8>, after mark: String, most: Int) -> Int
    {
        guard let slash = rest.lastIndex(of: 0x2F), let length = rest[(slash + 1)...].decimal, length <= most
        else { return most }
        let suffix = "\(mark)\(length)".utf8
        guard rest.suffix(suffix.count).elementsEqual(suffix) else { return most }
        rest.removeLast(suffix.count)
        return length
    }
}
