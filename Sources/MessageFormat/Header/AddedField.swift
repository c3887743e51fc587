import MailValues

/// A header field that the node adds to a message.
///
/// Its value may quote the sender, so it is reduced to printable ASCII. It cannot start another field, end the
/// header section, or turn a 7-bit message into an 8-bit one.
package struct AddedField: Sendable, Equatable {
    /// Octets of a line without CRLF (RFC 5322 §2.1.1). A longer line is cut.
    package static let lineOctetsLongest = 998

    /// The whole field, with CRLF at its end.
    package let octets: [UInt8]

    /// - Parameter value: is folded at each LF. Blank lines are left out.
    package init(_ name: StaticString, _ value: String) {
        let lines = "\(name): \(value)".utf8.split(separator: 0x0A).filter { !$0.allSatisfy(\.isBlank) }
        var octets: [UInt8] = []
        for line in lines {
            let indent = octets.isEmpty ? "" : " "
            let text = indent + String(decoding: line.drop(while: \.isBlank), as: UTF8.self)
            octets += text.printable(limit: Self.lineOctetsLongest).utf8
            octets += [0x0D, 0x0A]
        }
        self.octets = octets
    }
}
