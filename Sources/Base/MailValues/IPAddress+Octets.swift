extension OctetWriter {
    /// Writes the text form. IPv4 needs no String for it.
    package mutating func put(_ address: IPAddress) {
        guard case .v4(let bits) = address else { return put(text: address.description) }
        for shift in stride(from: 24, through: 0, by: -8) {
            put(decimal: UInt8(truncatingIfNeeded: bits >> shift))
            if shift > 0 { put(0x2E) }
        }
    }
}
