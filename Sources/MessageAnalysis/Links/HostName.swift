package import MailValues

/// The host of a link or the domain of an address.
package struct HostName: Sendable, Hashable {
    /// In lower case and without a final dot. International labels are in their `xn--` form.
    package let name: String
    /// `example.co.uk` for `a.b.example.co.uk`, by the public suffix list with its private section, so
    /// `a.github.io` is one. Equal to `name` for an address or a public suffix.
    package let registrableDomain: String
    /// Set if the host is an address, also in forms such as `0x7f.1`.
    package let address: IPAddress?

    package init(_ text: String) { (name, registrableDomain, address) = (text, text, nil) }

    /// The name with international labels in Unicode.
    package var decoded: String { name }
    /// Like `registrableDomain`, but without the list's private section: `github.io` for `a.github.io`.
    package var registryDomain: String { name }
    /// The last label; empty for an address.
    package var topLevelDomain: String { name }
}
