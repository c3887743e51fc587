/// An error in the structure of a message. The raw values are the names in rule files.
package enum MessageDefect: String, Sendable, CaseIterable {
    /// A line of the header section is neither a field nor its continuation.
    case brokenHeader = "broken-header"
    case eightBitHeader = "8bit-header"
    case brokenContentType = "broken-content-type"
    /// A part declares two different types or transfer encodings, so mail programs disagree on its content.
    case ambiguousPart = "ambiguous-part"
    /// A multipart declares no boundary, or the boundary never appears.
    case missingBoundary = "missing-boundary"
    case unclosedMultipart = "unclosed-multipart"
    case unknownEncoding = "unknown-encoding"
    case unknownCharset = "unknown-charset"
    /// A text is not valid in its declared charset.
    case wrongCharset = "wrong-charset"
    /// A text has 8-bit octets and declares 7bit or no transfer encoding.
    case undeclaredEightBit = "undeclared-8bit"
    /// The MIME structure exceeds a limit, so some parts are missing from the view.
    case partsNotExamined = "parts-not-examined"
    /// The header or the body text exceeds a limit, so its end is missing from the view.
    case textNotExamined = "text-not-examined"
}
