import MessageFormat

/// The header of a message from another mail server, and the fields in it that claim to be this filter's.
struct HandedHeader {
    /// `number` counts the fields of one name from 1.
    typealias Forgery = (name: String, number: Int, range: Range<Int>)

    let forgeries: [Forgery]
    private let message: [UInt8]
    private let scan: HeaderScan
    /// False while the filter only watches.
    private let isStrict: Bool

    init(_ message: [UInt8], rules: HeaderRules) {
        let edit = HeaderEdit([message], rules: rules)
        let removed = Set(edit.removed)
        var (counts, forgeries) = ([String: Int](), [Forgery]())
        for (index, field) in edit.scan.fields.enumerated() where !removed.isEmpty {
            let name = String(decoding: message[field.nameOctets], as: UTF8.self).lowercased()
            guard name.hasPrefix("x-spam") || name == "authentication-results" else { continue }
            counts[name, default: 0] += 1
            if removed.contains(index) { forgeries.append((name, counts[name, default: 0], field.octets)) }
        }
        (self.message, scan, self.forgeries) = (message, edit.scan, forgeries)
        isStrict = rules.removesSpamFields
    }

    /// A forged field may stand beyond the limits.
    var isTooLong: Bool { isStrict && scan.ending == .tooLong }

    /// The message with our fields in place of the forged ones. It keeps its line ends.
    ///
    /// If a line is no field or lies beyond the limits, the body begins there, so that all readers see the same header.
    func tagged(with fields: [UInt8], withBody: Bool) -> [UInt8] {
        let hasCRLF = message.prefix { $0 != 0x0A }.last == 0x0D
        let end = isTooLong ? scan.fields.last?.octets.lowerBound ?? scan.mailboxLineOctets : scan.fieldsEnd
        // RFC 5321 §4.4: Return-Path stays first.
        let returnPath = scan.fields.first.flatMap { $0.name == .returnPath ? $0.octets.upperBound : nil }
        var position = returnPath.flatMap { $0 < end ? $0 : nil } ?? scan.mailboxLineOctets
        var result = Array(message[..<position]) + fields.filter { hasCRLF || $0 != 0x0D }
        for forgery in forgeries where forgery.range.upperBound <= end {
            result += message[position..<forgery.range.lowerBound]
            position = forgery.range.upperBound
        }
        result += message[position..<end]
        if isTooLong || isStrict && scan.ending == .notAField { result += hasCRLF ? [0x0D, 0x0A] : [0x0A] }
        return result + message[end..<(withBody ? message.count : clientBodyStart(from: end))]
    }

    /// `spamc --headers` appends what follows the first empty line of its own copy.
    private func clientBodyStart(from start: Int) -> Int {
        var lineStart = start
        while let end = message[lineStart...].firstIndex(of: 0x0A) {
            if end == lineStart || end == lineStart + 1 && message[lineStart] == 0x0D { return end + 1 }
            lineStart = end + 1
        }
        return message.count
    }
}
