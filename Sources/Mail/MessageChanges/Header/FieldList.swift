import MessageFormat

let lineEnd: [UInt8] = [0x0D, 0x0A]

/// The header section of a message or of a part.
struct FieldList: Sendable, Equatable {
    struct Field: Sendable, Equatable {
        /// In lower case.
        let name: String
        /// With the name and the last line end.
        var octets: [UInt8]
        /// The node's own Received field. It is never removed.
        var isOwnTrace = false

        var value: ArraySlice<UInt8> { octets.drop { $0 != 0x3A }.dropFirst() }
    }

    var all: [Field]
    /// Where the body begins in the octets that were read.
    let bodyStart: Int

    /// - Parameter headOctets: the last Received field before this offset is the node's.
    init(_ octets: [UInt8], headOctets: Int = 0) {
        var limits = HeaderLimits()
        (limits.sectionOctets, limits.fieldCount) = (.max, .max)
        let scan = HeaderScan(octets, limits: limits)
        let own = scan.fields.last { $0.name == .received && $0.start < headOctets }
        all = scan.fields.map {
            let text = Array(octets[$0.octets])
            return Field(
                name: String(lowering: octets[$0.nameOctets]),
                octets: text.last == 0x0A ? text : text + lineEnd,
                isOwnTrace: $0 == own)
        }
        bodyStart = scan.sectionEnd
    }

    var head: [UInt8] { all[..<headCount].flatMap(\.octets) }
    /// The fields below the head, and the blank line.
    var section: [UInt8] { all[headCount...].flatMap(\.octets) + lineEnd }
    private var headCount: Int { (all.firstIndex(where: \.isOwnTrace) ?? -1) + 1 }

    subscript(name: String) -> ArraySlice<UInt8>? { all.first { $0.name == name }?.value }

    /// Returns the octets of the removed fields.
    @discardableResult
    mutating func remove(where matches: (String) -> Bool) -> [UInt8] {
        let removed = all.filter { !$0.isOwnTrace && matches($0.name) }
        all.removeAll { !$0.isOwnTrace && matches($0.name) }
        return removed.flatMap(\.octets)
    }

    /// Replaces all fields of that name.
    mutating func set(_ name: String, text: String) { set(name, Self.encoded(text)) }

    mutating func set(_ name: String, _ value: [UInt8]) {
        let key = name.lowercased()
        remove { $0 == key }
        all.append(Field(name: key, octets: Array("\(name): ".utf8) + value + lineEnd))
    }

    /// Removes the `from` clause, which `TraceHeader` writes as the first line. False if there is none.
    mutating func hideClient() -> Bool {
        guard let index = all.firstIndex(where: \.isOwnTrace),
            let clause = all[index].octets.position(of: "\r\n\tby ")
        else { return false }
        all[index].octets.replaceSubrange(..<(clause + 3), with: "Received: ".utf8)
        return true
    }

    /// Printable ASCII as it is, and other text as encoded words (RFC 2047 §5).
    static func encoded(_ text: String) -> [UInt8] {
        let octets = Array(text.utf8)
        if octets.allSatisfy({ (0x20..<0x7F).contains($0) }) { return octets }
        return Array(EncodedWords.encoded(octets[...]).joined(separator: "\r\n ".utf8))
    }
}
