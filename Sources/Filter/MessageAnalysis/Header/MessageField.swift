import Charsets
import MessageFormat

/// One header field.
package struct MessageField: Sendable {
    /// In lower case.
    package let name: String
    /// The value as it was sent: folded and encoded, without the white space around it.
    package let raw: ArraySlice<UInt8>

    /// The value in UTF-8, unfolded, with encoded words decoded. Computed on each access.
    package var decoded: ArraySlice<UInt8> { Self.decode(raw.prefix(ViewLimits.fieldOctetsLongest)) }
    package var text: String { String(decoding: decoded, as: UTF8.self) }

    static func decode(_ raw: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var mark = raw.find("?", from: raw.startIndex)
        while mark < raw.endIndex, raw.at(mark - 1) != "=" { mark = raw.find("?", from: mark + 1) }
        let isPlain = mark == raw.endIndex && raw.isASCII
        if isPlain, raw.find("\n", from: raw.startIndex) == raw.endIndex { return raw }
        var text: [UInt8] = []
        text.reserveCapacity(raw.count)
        var start = raw.startIndex
        while start < raw.endIndex {
            let end = raw.find("\n", from: start)
            text += raw[start..<(raw.at(end - 1) == "\r" ? end - 1 : end)]
            start = end + 1
        }
        if isPlain { return text[...] }
        return Charset.guess(EncodedWords.decoded(text) { Charset.decode($0, label: $1).utf8 })[...]
    }
}
