/// An object of a PDF (ISO 32000 §7.3), or a keyword between objects.
enum PDFValue {
    case number(Double)
    case name(String)
    case string([UInt8])
    case array([PDFValue])
    case dictionary([String: PDFValue])
    case reference(Int)
    /// An operator, a keyword such as `true`, or the end of an array or dictionary.
    case word(String)

    subscript(key: String) -> PDFValue? { entries[key] }

    var entries: [String: PDFValue] { if case .dictionary(let entries) = self { entries } else { [:] } }
    /// A value that is not an array counts as an array of one.
    var elements: [PDFValue] { if case .array(let elements) = self { elements } else { [self] } }
    var number: Double? { if case .number(let number) = self { number } else { nil } }
    var name: String? { if case .name(let name) = self { name } else { nil } }
    var octets: [UInt8]? { if case .string(let octets) = self { octets } else { nil } }
    var word: String? { if case .word(let word) = self { word } else { nil } }
    var objectNumber: Int? { if case .reference(let number) = self { number } else { nil } }

    /// Nil unless the value is a number from 0 to 2³¹, so that products of two cannot overflow.
    var count: Int? { number.flatMap { $0 >= 0 && $0 < 0x1p31 ? Int($0) : nil } }

    /// §7.9.2.2: a string is in UTF-16 if it begins with a byte order mark.
    var text: String? {
        octets.map {
            $0.starts(with: [0xFE, 0xFF]) ? Self.utf16($0.dropFirst(2)) : String(decoding: $0, as: UTF8.self)
        }
    }

    static func utf16(_ octets: ArraySlice<UInt8>) -> String {
        let units = stride(from: octets.startIndex, to: octets.endIndex - 1, by: 2).map {
            UInt16(octets[$0]) << 8 | UInt16(octets[$0 + 1])
        }
        return String(decoding: units, as: UTF16.self)
    }
}
