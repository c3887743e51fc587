/// What the sender of a message demands of TLS on its way (RFC 8689). The numbers are on disk.
package enum TLSRequirement: UInt8, Sendable, CaseIterable {
    /// The configuration and the recipient domain's policy apply.
    case standard
    /// REQUIRETLS: only to an authenticated host that promises the same.
    case required
    /// `TLS-Required: No`: the recipient domain's policy does not apply.
    case waived
}
