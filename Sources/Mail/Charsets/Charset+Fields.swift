extension Charset {
    /// Converts a header field whose sender wrote 8-bit text without naming its charset.
    ///
    /// Such programs use the charset of the body. `bodyLabel` is called only if the field is not UTF-8.
    package static func undeclared(_ field: [UInt8], bodyLabel: () -> String?) -> [UInt8] {
        let guessed = guess(field)
        guard guessed != field, let label = bodyLabel() else { return guessed }
        // A header is never in a charset that changes ASCII, such as UTF-16.
        let ascii = Array("ascii?".utf8)
        return decode(ascii, label: label).utf8 == ascii ? decode(field, label: label).utf8 : guessed
    }
}
