/// The text of one MIME part. All octets are valid UTF-8.
package struct TextPart: Sendable {
    /// An index into `MessageView.parts`, which has the type and the transfer encoding.
    package var partIndex: Int
    /// What the reader sees. Plain text is unchanged. In HTML, white space is one space, or one LF between blocks.
    package var visible: [UInt8] = []
    /// HTML text that is hidden by colour, size, position or `display`. Without styles, scripts, title and comments.
    package var hidden: [UInt8] = []
    /// The text with its markup. For plain text it equals `visible`.
    package var source: [UInt8] = []
    /// Where URLs are written out in `visible`.
    package var linkRanges: [Range<Int>] = []
    /// As declared, in lower case.
    package var charset: String?
    package var isASCII = true
    /// The part is a file, not the body.
    package var isAttached = false
    /// The text exceeds a limit, so its end is missing.
    package var isCut = false
    /// Nil for plain text.
    package var html: HTMLFacts?
}

/// What the markup of an HTML text contains.
package struct HTMLFacts: Sendable, Equatable {
    package var tagCount = 0
    package var commentCount = 0
    /// Comments and unknown tags between two letters. They hide words from simple filters.
    package var splitWordCount = 0
    package var unknownTagCount = 0
    package var imageCount = 0
    /// Images inside an anchor.
    package var linkedImageCount = 0
    /// Images of at most 2 by 2 pixels.
    package var tinyImageCount = 0
    /// Declared width times height, in pixels.
    package var imageAreaLargest = 0
    package var formCount = 0
    package var passwordFieldCount = 0
    /// Script elements and event attributes such as `onload`.
    package var scriptCount = 0
    /// `iframe`, `frame`, `object` and `embed`.
    package var frameCount = 0
    package var hasMetaRefresh = false
    package var hasHTMLTag = false
}
