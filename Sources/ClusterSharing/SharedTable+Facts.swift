package import Convergence
package import FilterValues

/// Each table is its own kind of fact, so a full table drops only its own values.
extension SharedTable {
    private static let kindOffset: UInt16 = 48

    var kind: FactKind { FactKind(rawValue: Self.kindOffset + UInt16(rawValue)) }

    init?(_ kind: FactKind) {
        guard let number = UInt8(exactly: kind.rawValue &- Self.kindOffset) else { return nil }
        self.init(rawValue: number)
    }

    /// The number of values that one member can publish.
    var capacity: Int {
        switch self {
        case .greylist: 50_000
        case .relayEvidence, .digests: 8192
        case .listHealth, .listQueries, .localLists, .virusDatabases, .goodMail: 1024
        }
    }

    var valueOctetsLongest: Int { self == .greylist ? 32 : SharedValue.octetsLongest }

    package var factDescription: FactDescription {
        FactDescription(
            kind: kind, name: "\(self)", isUrgent: self == .relayEvidence || self == .listHealth,
            lifetimeLongest: nil,
            bounds: FactBounds(
                keys: capacity, octets: capacity * (SharedValue.keyOctetsLongest + valueOctetsLongest),
                subjectOctets: SharedValue.keyOctetsLongest, valueOctets: valueOctetsLongest),
            isRevocable: [.relayEvidence, .listHealth, .localLists].contains(self))
    }
}
