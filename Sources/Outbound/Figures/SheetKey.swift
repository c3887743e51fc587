package import MailValues

/// Names a `Sheet`: its period, whose mail it counts, and who has counted.
package struct SheetKey: Sendable, Hashable {
    /// Each event is in one sheet of either kind.
    package enum Kind: UInt8, Sendable {
        case tenant = 0x74
        /// The rows have no mailing, and their address is the name.
        case address = 0x61
    }

    /// A period has so many groups of sheets for each kind. Members compare and fetch whole groups.
    package static let groupsPerKind = 16
    package static let groupCount = 2 * groupsPerKind

    package var period: Period
    package let kind: Kind
    /// Empty for mail without a tenant, or without an address of a pool.
    package let name: String
    /// Separates the tenants of one name.
    package let tenantStart: Timestamp
    /// Is new at each start of a node, so that a node with an older disk overwrites nothing. Zero for a day.
    package var run: UInt64

    package init(_ period: Period, _ kind: Kind, _ name: String, tenantStart: Timestamp? = nil, run: UInt64) {
        (self.period, self.kind, self.name, self.run) = (period, kind, name, run)
        self.tenantStart = tenantStart ?? Timestamp(seconds: 0)
    }

    package init?(octets: ArraySlice<UInt8>) {
        var reader = FigureReader(rest: octets.dropFirst(Period.sizeOctets + 2))
        guard let period = Period(octets: octets),
            let kind = octets.dropFirst(Period.sizeOctets).first.flatMap(Kind.init),
            let name = reader.text(), reader.rest.count == 16
        else { return nil }
        let start = Timestamp(milliseconds: Int64(bitPattern: UInt64(bigEndian: reader.rest.prefix(8))))
        self.init(period, kind, name, tenantStart: start, run: UInt64(bigEndian: reader.rest.suffix(8)))
    }

    package var octets: [UInt8] {
        Self.prefix(period, kind, name) + UInt64(bitPattern: tenantStart.milliseconds).bigEndianOctets
            + run.bigEndianOctets
    }

    /// For the sheet of an hour: it counts mail that the tenant has submitted, and not what its aliases forward for others.
    /// A run has a sheet for either, which differ in the lowest bit of `run`.
    package var isSubmitted: Bool {
        get { run & 1 == 1 }
        set { run = newValue ? run | 1 : run & ~1 }
    }

    package var group: Int { (kind == .tenant ? 0 : Self.groupsPerKind) + Int(Self.place(of: name)) }

    /// The same on all members.
    package var checksum: UInt64 { Self.checksum(of: octets) | 1 }

    /// The start of the keys of one kind, or of one name.
    package static func prefix(_ period: Period, _ kind: Kind, _ name: String? = nil) -> [UInt8] {
        var writer = FigureWriter(octets: period.octets + [kind.rawValue])
        if let name {
            writer.octets.append(place(of: name))
            writer.put(name)
        }
        return writer.octets
    }

    package static func prefix(_ period: Period, group: Int) -> [UInt8] {
        prefix(period, group < groupsPerKind ? .tenant : .address) + [UInt8(group % groupsPerKind)]
    }

    private static func place(of name: String) -> UInt8 {
        UInt8((checksum(of: name.utf8) >> 32) % UInt64(groupsPerKind))
    }

    /// FNV-1a.
    private static func checksum(of octets: some Sequence<UInt8>) -> UInt64 {
        octets.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
