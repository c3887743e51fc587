package import MailValues

/// The fields of a value that a member wrote with `FieldWriter`. A missing field reads as zero or empty.
package struct NumberedFields {
    /// The year 6429 in milliseconds. Sums and dates of smaller numbers cannot overflow.
    static let numberHighest: UInt64 = 1 << 47

    private var numbers: [UInt8: UInt64] = [:]
    private var elements: [UInt8: [[UInt8]]] = [:]

    package init?(_ octets: [UInt8]) { self.init(slice: octets[...]) }

    package init?(slice octets: ArraySlice<UInt8>) {
        var reader = FieldReader(octets)
        while let (field, value) = reader.next() {
            switch value {
            case .number(let number): numbers[field] = number
            case .bytes(let octets): elements[field, default: []].append(Array(octets))
            case .float: break
            }
        }
        if reader.isBroken { return nil }
    }

    /// As it was written. `number` and `time` are limited to `numberHighest`.
    package subscript(field: UInt8) -> UInt64 { numbers[field] ?? 0 }

    package func number(_ field: UInt8) -> Int { Int(min(self[field], Self.numberHighest)) }
    package func time(_ field: UInt8) -> Timestamp { Timestamp(milliseconds: Int64(number(field))) }
    package func list(_ field: UInt8) -> [[UInt8]] { elements[field] ?? [] }
    package func octets(_ field: UInt8) -> [UInt8] { list(field).last ?? [] }

    /// Printable ASCII.
    package func text(_ field: UInt8) -> String {
        String(decoding: octets(field), as: UTF8.self).printable(limit: .max)
    }
}
