extension UInt8 {
    /// The value of a hexadecimal digit of either case.
    @inlinable
    package var hexadecimalValue: UInt8? {
        switch self {
        case 0x30...0x39: self - 0x30
        case 0x41...0x46: self - 0x37
        case 0x61...0x66: self - 0x57
        default: nil
        }
    }
}

extension [UInt8] {
    /// Nil unless the text consists of pairs of hexadecimal digits.
    package init?(hexDigits text: some StringProtocol) {
        let values = text.utf8.compactMap(\.hexadecimalValue)
        guard values.count == text.utf8.count, values.count.isMultiple(of: 2) else { return nil }
        self = stride(from: 0, to: values.count, by: 2).map { values[$0] << 4 | values[$0 + 1] }
    }

    /// Two lower-case digits for each octet.
    package var hexDigits: String {
        String(unsafeUninitializedCapacity: 2 * count) { text in
            for index in 0..<2 * count {
                let value = index.isMultiple(of: 2) ? self[index / 2] >> 4 : self[index / 2] & 15
                text[index] = value + (value < 10 ? 0x30 : 0x57)
            }
            return 2 * count
        }
    }
}
