/// An entry of an address field, read as leniently as mail programs read it.
package struct NamedAddress: Sendable, Equatable {
    /// The decoded display name, or else the comment; empty if there is none.
    package var name: String
    /// In lower case; empty if the entry has no address.
    package var localPart: String
    /// Nil if the entry has no domain.
    package var host: HostName?

    package var address: String { host.map { "\(localPart)@\($0.name)" } ?? localPart }
}
