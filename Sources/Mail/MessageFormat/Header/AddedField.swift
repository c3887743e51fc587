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
        var octets: [UInt8] = []
        value.withOctets { value in
            // At worst, LF and an octet become CRLF, a space and that octet. ": " and the last CRLF add 4.
            octets.append(atMost: name.utf8CodeUnitCount + 2 * value.count + 4) { writer in
                writer.put(name)
                writer.put(": ")
                var column = writer.count
                for octet in value {
                    if octet == 0x0A {
                        column = 0
                    } else if column == 0 ? !octet.isBlank : column < Self.lineOctetsLongest {
                        if column == 0 { writer.put("\r\n ") }
                        writer.put(octet >= 0x20 && octet < 0x7F ? octet : 0x3F)
                        column = max(column, 1) + 1
                    }
                }
                writer.put("\r\n")
            }
        }
        self.octets = octets
    }
}
