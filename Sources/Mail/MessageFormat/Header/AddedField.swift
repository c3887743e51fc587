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
        octets = value.withOctets { value in
            // At worst, LF and an octet become CRLF, a space and that octet. ": " and the last CRLF add 4.
            [UInt8](atMost: name.utf8CodeUnitCount + 2 * value.count + 4) { room in
                var count = 0
                func put(_ text: StaticString) {
                    count = text.withUTF8Buffer { room[count...].initialize(fromContentsOf: $0) }
                }
                put(name)
                put(": ")
                var column = count
                for octet in value {
                    if octet == 0x0A {
                        column = 0
                    } else if column == 0 ? !octet.isBlank : column < Self.lineOctetsLongest {
                        if column == 0 { put("\r\n ") }
                        room[count] = octet >= 0x20 && octet < 0x7F ? octet : 0x3F
                        (count, column) = (count + 1, max(column, 1) + 1)
                    }
                }
                put("\r\n")
                return count
            }
        }
    }
}
