/// FNV-1a with 32 bits. Model files depend on it, so it must be the same in every process.
struct FeatureHash {
    private(set) var value: UInt32 = 0x811C_9DC5

    mutating func add(_ octet: UInt8) { value = (value ^ UInt32(octet)) &* 0x0100_0193 }

    func adding(_ octets: some Sequence<UInt8>) -> FeatureHash { octets.reduce(into: self) { $0.add($1) } }

    func followed(by next: FeatureHash) -> FeatureHash {
        FeatureHash(value: value &* 0x85EB_CA6B ^ next.value)
    }

    /// The 24 bits under which a model stores the feature's weight.
    func key(in group: FeatureGroup) -> UInt32 {
        let mixed = (value ^ value >> 15) &+ UInt32(group.rawValue) &* 0x27D4_EB2F
        return (mixed &* 0x9E37_79B1) >> 8
    }
}
