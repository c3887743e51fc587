extension FixedWidthInteger {
    /// The number that these octets spell, most significant first. Octets beyond the type's width shift out.
    @inlinable
    package init(bigEndian octets: some Sequence<UInt8>) {
        self = octets.reduce(0) { $0 << 8 | Self(truncatingIfNeeded: $1) }
    }

    /// All octets of the number, most significant first.
    @inlinable
    package var bigEndianOctets: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}
