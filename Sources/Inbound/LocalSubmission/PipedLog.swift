import MailValues
import MessageFormat

/// A log that is piped in without a blank line. Its lines (`error: …`, `12:00:01 …`) look like header fields.
enum PipedLog {
    private static let fieldNames = [
        "from", "sender", "reply-to", "to", "cc", "bcc", "subject", "date", "message-id", "in-reply-to",
        "references", "mime-version", "auto-submitted", "precedence", "received", "return-path",
    ]
    private static let fieldPrefixes = ["content-", "resent-", "list-", "x-"]

    /// Adds the blank line where the node would otherwise refuse the header as too long.
    static func separated(_ content: [UInt8]) -> [UInt8] {
        guard let start = textStart(content) else { return content }
        var result = content
        result.insert(contentsOf: [0x0D, 0x0A], at: start)
        return result
    }

    private static func textStart(_ content: [UInt8]) -> Int? {
        var limits = HeaderLimits()
        let limited = HeaderScan(content, limits: limits)
        // The node counts all octets before the first blank line as header.
        if limited.ending == .notAField && content.count > limits.sectionOctets { return limited.fieldsEnd }
        guard limited.ending == .tooLong else { return nil }
        limits.sectionOctets = content.count
        limits.fieldCount = .max
        let fields = HeaderScan(content, limits: limits).fields
        // After the last usual field, so that Bcc never becomes text.
        let last = fields.lastIndex { isUsual(content[$0.nameOctets]) }
        return fields.dropFirst(last.map { $0 + 1 } ?? 0).first?.nameOctets.lowerBound
    }

    private static func isUsual(_ name: ArraySlice<UInt8>) -> Bool {
        fieldNames.contains { name.equalsIgnoringCase($0.utf8) }
            || fieldPrefixes.contains { name.prefix($0.utf8.count).equalsIgnoringCase($0.utf8) }
    }
}
