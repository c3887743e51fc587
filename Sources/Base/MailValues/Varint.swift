/// Numbers as in Protocol Buffers: seven bits in each octet, the lowest first. The top bit means that more follow.
package enum Varint {
    @inlinable
    package static func append(_ value: UInt64, to octets: inout [UInt8]) {
        var rest = value
        while rest >= 0x80 {
            octets.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        octets.append(UInt8(rest))
    }

    /// Removes the first number. Nil if it is incomplete or has more than 64 bits.
    @inlinable
    package static func take(from octets: inout ArraySlice<UInt8>) -> UInt64? {
        var value: UInt64 = 0
        for shift: UInt64 in stride(from: 0, through: 63, by: 7) {
            guard let octet = octets.popFirst(), shift < 63 || octet <= 1 else { return nil }
            value |= UInt64(octet & 0x7F) << shift
            if octet < 0x80 { return value }
        }
        return nil
    }
}
