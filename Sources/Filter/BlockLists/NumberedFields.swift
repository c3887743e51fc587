package import MailValues
import ReplicatedFacts

/// The fields of a value that a member wrote with `FieldWriter`. A missing field reads as zero or empty.
package struct NumberedFields {
    /// The year 6429 in milliseconds. Sums and dates of smaller numbers cannot overflow.
    static let numberHighest: UInt64 = 1 << 47

    private var numbers: [UInt8: Int] = [:]
    private var elements: [UInt8: [[UInt8]]] = [:]

    package init?(_ octets: [UInt8]) {
        var reader = FieldReader(octets)
        while let (field, value) = reader.next() {
            switch value {
            case .number(let number): numbers[field] = Int(min(number, Self.numberHighest))
            case .bytes(let octets): elements[field, default: []].append(Array(octets))
            case .float: break
            }
        }
        if reader.isBroken { return nil }
    }

    package func number(_ field: UInt8) -> Int { numbers[field] ?? 0 }
    package func time(_ field: UInt8) -> Timestamp { Timestamp(milliseconds: Int64(number(field))) }
    package func list(_ field: UInt8) -> [[UInt8]] { elements[field] ?? [] }
    package func octets(_ field: UInt8) -> [UInt8] { list(field).last ?? [] }

    /// Printable ASCII.
    package func text(_ field: UInt8) -> String {
        String(decoding: octets(field), as: UTF8.self).printable(limit: .max)
    }
}
