package import ClusterInterface
package import ReplicatedFacts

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
        case .sourceListings, .sourceUse: 4096
        case .listHealth, .listQueries, .localLists, .virusDatabases, .goodMail: 1024
        }
    }

    /// A member that does not know a table accepts 4,096 values and 1 MiB of it. The newest tables fit in that.
    var valueOctetsLongest: Int {
        self == .greylist
            ? 32 : Self.first.contains(self) ? SharedValue.octetsLongest : SharedValue.shortOctetsLongest
    }

    /// The tables that are sent while a member knows none: such a member accepts eight unknown kinds of fact.
    static let first = Array(allCases.prefix(8))

    package var factDescription: FactDescription {
        FactDescription(
            kind: kind, name: "\(self)",
            isUrgent: [.relayEvidence, .listHealth, .sourceListings, .sourceUse].contains(self),
            lifetimeLongest: nil,
            bounds: FactBounds(
                keys: capacity, octets: capacity * (SharedValue.keyOctetsLongest + valueOctetsLongest),
                subjectOctets: SharedValue.keyOctetsLongest, valueOctets: valueOctetsLongest),
            isRevocable: [.relayEvidence, .listHealth, .localLists, .sourceListings, .sourceUse].contains(
                self))
    }
}
