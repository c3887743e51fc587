/// Recipients between which somebody has left out the comma: `a@example.org b@example.org`, `<a@example.org> <b@example.org>`.
///
/// Readers of header fields take what stands together for one address with its name, and only one of them would get the
/// message.
struct MissingCommas {
    private enum Kind {
        case word, name, address, brackets
    }

    private struct Part {
        var kind: Kind
        var end: Int
        /// Ends with `@`: the domain is still to come.
        var isOpen = false
    }

    private let value: ArraySlice<UInt8>
    private var position: Int
    /// Of the element between two separators.
    private var parts: [Part] = []
    /// Behind which octets a comma is missing, in their order.
    private var places: [Int] = []

    /// The value of a field or an argument, with a comma wherever one recipient ends and the next one begins.
    ///
    /// What does not close (a quote, a comment, a bracket) is left as it is: then no address of the value can be read.
    static func added(to value: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var reader = MissingCommas(value)
        guard reader.read(), !reader.places.isEmpty else { return value }
        var result: [UInt8] = []
        result.reserveCapacity(value.count + reader.places.count)
        var start = value.startIndex
        for place in reader.places {
            result += value[start..<place]
            result.append(UInt8(ascii: ","))
            start = place
        }
        return (result + value[start...])[...]
    }

    private init(_ value: ArraySlice<UInt8>) {
        self.value = value
        position = value.startIndex
    }

    private mutating func read() -> Bool {
        while position < value.endIndex {  // ends: each turn takes an octet or returns
            switch value[position] {
            case 0x20, 0x09, 0x0D, 0x0A: position += 1
            case UInt8(ascii: ","), UInt8(ascii: ";"), UInt8(ascii: ":"):
                endElement()
                position += 1
            case UInt8(ascii: "("): guard skipComment() else { return false }
            case UInt8(ascii: "<"):
                guard skip(to: UInt8(ascii: ">")) else { return false }
                parts.append(Part(kind: .brackets, end: position))
            default: guard readWord() else { return false }
            }
        }
        endElement()
        return true
    }

    private mutating func endElement() {
        for index in parts.indices.dropLast() {
            let next = parts[index + 1].kind
            let isMissing =
                switch parts[index].kind {
                case .brackets: true
                // `anna@example.org <anna@example.org>` is one address with its name.
                case .address: next != .brackets
                case .word:
                    next == .address && (index + 2 == parts.count || parts[index + 2].kind != .brackets)
                case .name: false
                }
            if isMissing { places.append(parts[index].end) }
        }
        parts = []
    }

    /// A word, or an address, whose `@` may stand between spaces.
    private mutating func readWord() -> Bool {
        let start = position
        var hasAt = false
        while position < value.endIndex, !Self.endsWord(value[position]) {  // ends: an octet a turn
            switch value[position] {
            case UInt8(ascii: "\""): guard skip(to: UInt8(ascii: "\"")) else { return false }
            case UInt8(ascii: "["): guard skip(to: UInt8(ascii: "]")) else { return false }
            case UInt8(ascii: "@"):
                hasAt = true
                position += 1
            default: position += 1
            }
        }
        // An octet that ends words and begins nothing, such as `)`.
        if position == start { position += 1 }
        let isOpen = value[position - 1] == UInt8(ascii: "@")
        if let last = parts.last, last.kind != .brackets, last.isOpen || value[start] == UInt8(ascii: "@") {
            parts[parts.count - 1] = Part(kind: .address, end: position, isOpen: isOpen)
            return true
        }
        let isName = value[start] == UInt8(ascii: "\"") || value[start...].starts(with: "=?".utf8)
        parts.append(Part(kind: hasAt ? .address : isName ? .name : .word, end: position, isOpen: isOpen))
        return true
    }

    private static func endsWord(_ octet: UInt8) -> Bool {
        octet <= 0x20 || ",;:()<>".utf8.contains(octet)
    }

    /// From an opening octet to behind its closing one. False: there is none.
    private mutating func skip(to end: UInt8) -> Bool {
        position += 1
        while position < value.endIndex {  // ends: each turn takes an octet or returns
            let octet = value[position]
            position += 1
            if octet == end { return true }
            if octet == UInt8(ascii: "\\") {
                position += 1
            } else if octet == UInt8(ascii: "\"") {
                position -= 1
                guard skip(to: octet) else { return false }
            }
        }
        return false
    }

    private mutating func skipComment() -> Bool {
        var depth = 0
        while position < value.endIndex {  // ends: each turn takes an octet or returns
            let octet = value[position]
            position += octet == UInt8(ascii: "\\") ? 2 : 1
            if octet == UInt8(ascii: "(") { depth += 1 }
            if octet == UInt8(ascii: ")") { depth -= 1 }
            if depth == 0 { return true }
        }
        return false
    }
}
