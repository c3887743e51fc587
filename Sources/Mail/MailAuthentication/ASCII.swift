import MessageFormat

extension UInt8 {
    var isDigit: Bool { self >= 0x30 && self <= 0x39 }
    var isLetter: Bool { loweredASCII >= 0x61 && loweredASCII <= 0x7A }
    var isFoldingSpace: Bool { isBlank || self == 0x0D || self == 0x0A }

    func isAlphanumeric(or others: String) -> Bool { isLetter || isDigit || others.utf8.contains(self) }
}

extension ArraySlice<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }

    var lowerCaseText: String {
        String(unsafeUninitializedCapacity: count) { room in
            for (index, octet) in enumerated() { room[index] = octet.loweredASCII }
            return count
        }
    }

    var trimmed: ArraySlice<UInt8> {
        var rest = drop { $0.isFoldingSpace }
        while rest.last?.isFoldingSpace == true { rest.removeLast() }
        return rest
    }

    /// The value of one or more digits, or `Int.max` if it is larger. Nil for anything else.
    var decimal: Int? { !isEmpty && allSatisfy { $0.isDigit } ? Int(text) ?? .max : nil }
}
