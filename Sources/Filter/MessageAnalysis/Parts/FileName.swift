import MessageFormat

/// A file name as Windows stores it: without folders, invisible characters, and dots or spaces at its end.
package struct FileName {
    /// In lower case, without the dot.
    package let fileExtension: String?
    /// `pdf` in `invoice.pdf.exe`.
    package let innerExtension: String?
    /// The name has a character that reverses the text, or a run of spaces that pushes the extension out of sight.
    package let hidesExtension: Bool

    private static let pageExtensions: Set = [
        "html", "htm", "shtml", "shtm", "xhtml", "xht", "mht", "mhtml", "svg", "svgz",
    ]
    private static let paddingLeast = 8

    package init(_ text: String) {
        var octets: [UInt8] = []
        var isReversed = false
        for scalar in text.unicodeScalars where scalar.value >= 0x20 {
            if scalar.value == 0x202E { isReversed = true }
            if scalar.isASCII {
                octets.append(UInt8(scalar.value))
            } else if scalar.properties.isWhitespace || scalar.value == 0x2800 {
                octets.append(0x20)
            } else if !scalar.properties.isDefaultIgnorableCodePoint {
                octets += scalar.utf8
            }
        }
        let end = octets.skipBack(from: octets.count) { $0 == "." || $0 == " " || $0 == "\"" }
        let name = octets[octets.skipBack(from: end) { $0 != "/" && $0 != "\\" }..<end]
        let dot = name.lastIndex(of: 0x2E)
        let stem = name[..<(dot ?? end)]
        fileExtension = dot.map { String(lowering: name[($0 + 1)...]) }
        innerExtension = stem.lastIndex(of: 0x2E).map { String(lowering: stem[($0 + 1)...].trimmed) }
        hidesExtension = isReversed || stem.count - stem.trimmed.count >= Self.paddingLeast
    }

    /// A browser would open the file.
    package var isOfPage: Bool { fileExtension.map(Self.pageExtensions.contains) ?? false }
}
