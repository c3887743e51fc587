/// Proven properties of a message that make some findings meaningless.
package struct Circumstances: OptionSet, Sendable, Hashable {
    package let rawValue: UInt16
    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// The default of `SetAlgebra` is not specialised, and looks up type metadata for each literal.
    package init(arrayLiteral elements: Circumstances...) {
        rawValue = elements.reduce(0) { $0 | $1.rawValue }
    }

    /// The message has a List-Id, and the list's own DKIM signature passes.
    package static let mailingList = Circumstances(rawValue: 1 << 0)
    /// The client is a configured forwarder, or a trusted sealer's ARC chain passes.
    package static let forwarded = Circumstances(rawValue: 1 << 1)
    /// The client may relay: by login, network or certificate.
    package static let ownClient = Circumstances(rawValue: 1 << 2)
    /// A delivery report with an empty envelope sender.
    package static let bounce = Circumstances(rawValue: 1 << 3)
    /// SPF or DKIM passes for the domain in From.
    package static let authenticated = Circumstances(rawValue: 1 << 4)
    /// The message is authenticated, and this site has written to its domain or has had good mail from it before today.
    package static let knownSender = Circumstances(rawValue: 1 << 5)
    /// The provider's client writes to a tenant from the provider's domain, and all links and replies lead to that domain.
    package static let providerNotice = Circumstances(rawValue: 1 << 6)

    /// The names in rule files and in explanations.
    package static let names: [(name: String, value: Circumstances)] = [
        ("mailing-list", .mailingList), ("forwarded", .forwarded), ("own-client", .ownClient),
        ("bounce", .bounce), ("authenticated", .authenticated), ("provider-notice", .providerNotice),
    ]
}
