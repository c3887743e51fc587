package import MailValues

extension Domain {
    static let localhost = Domain("localhost")

    /// `localhost` and loopback addresses, with or without brackets: to programs of a machine that machine itself, and from
    /// elsewhere another one.
    package var isLocalhost: Bool {
        if self == .localhost || name == "localhost.localdomain" { return true }
        return (isLiteral ? literalAddress : IPAddress(name))?.isLocalhost ?? false
    }
}

extension IPAddress {
    /// Whether this is a loopback address.
    package var isLocalhost: Bool {
        switch self {
        case .v4(let bits): bits >> 24 == 127
        case .v6(high: 0, low: 1): true
        default: false
        }
    }
}
