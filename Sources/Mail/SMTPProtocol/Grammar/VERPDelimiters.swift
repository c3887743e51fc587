/// The two characters of a VERP address. With `+=`, mail from `list@a` to `bob@b` has the sender `list+bob=b@a`.
package struct VERPDelimiters: Sendable, Hashable, LosslessStringConvertible {
    package static let standard = VERPDelimiters(first: UInt8(ascii: "+"), second: UInt8(ascii: "="))

    // Octets, because every envelope has room for this value.
    private let first: UInt8
    private let second: UInt8

    package var beforeRecipient: Character { Character(Unicode.Scalar(first)) }
    package var beforeDomain: Character { Character(Unicode.Scalar(second)) }
    package var description: String { String([beforeRecipient, beforeDomain]) }
}

extension VERPDelimiters {
    /// Two of `+`, `-` and `=`, as in Postfix's default `verp_delimiter_filter`.
    package init?(_ description: String) {
        let octets = Array(description.utf8)
        guard octets.count == 2, octets.allSatisfy("+-=".utf8.contains) else { return nil }
        self.init(first: octets[0], second: octets[1])
    }
}
