/// A banner or a disclaimer, for plain text and for HTML.
package struct Notice: Sendable, Equatable {
    package enum Kind: String, Sendable { case banner, disclaimer }

    /// Inline and important, so that the sender's style sheet does not override it.
    private static let bannerStyle = [
        "display:block", "visibility:visible", "opacity:1", "position:static", "height:auto",
        "margin:0 0 12px",
        "padding:8px", "border:1px solid #b38600", "background:#fff4ce", "color:#000", "font:14px sans-serif",
    ].map { "\($0);\($0) !important" }.joined(separator: ";")

    let kind: Kind
    /// UTF-8. Each line ends with CRLF.
    let text: [UInt8]
    /// One `div` in ASCII, which fits into a page in any charset.
    let html: [UInt8]
    /// Of both forms, because a reply may quote one form as the other.
    let letters: [Letters]

    /// - Parameter html: a fragment, or a page whose body is used. Without it, HTML parts get the escaped text.
    package init(_ kind: Kind, text: String, html: String? = nil) {
        let lines = Self.lines(of: text)
        let style = kind == .banner ? Self.bannerStyle : "margin-top:1em"
        let markup =
            html.map { "<div>\(Self.content(ofPage: $0))</div>" }
            ?? "<div dir=\"auto\" style=\"\(style)\">\(lines.map(Self.escaped).joined(separator: "<br>\r\n"))</div>"
        self.kind = kind
        self.text = lines.flatMap { Array($0.utf8) + lineEnd }
        self.html = markup.unicodeScalars.flatMap { Array(($0.isASCII ? String($0) : "&#\($0.value);").utf8) }
        letters = [Letters(text: self.text), Letters(html: self.html)].filter(\.isRecognisable)
    }

    /// RFC 3676 §4.1, §4.3: a space at its end would join a line to the next, except in the signature separator.
    private static func lines(of text: String) -> [Substring] {
        var lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for index in lines.indices where lines[index] != "-- " {
            while lines[index].last?.isWhitespace == true { lines[index].removeLast() }
        }
        while lines.last?.isEmpty == true { lines.removeLast() }
        return lines
    }

    private static func escaped(_ line: Substring) -> String {
        let references: [Unicode.Scalar: String] = ["&": "&amp;", "<": "&lt;", ">": "&gt;"]
        return line.unicodeScalars.map { references[$0] ?? String($0) }.joined()
    }

    private static func content(ofPage page: String) -> String {
        let octets = Array(lines(of: page).joined(separator: "\r\n").utf8)
        let tokens = HTMLTokens(octets)
        let start = tokens.first { $0.kind == .open("body") }?.range.upperBound ?? 0
        return String(decoding: octets[start..<max(start, tokens.contentEnd)], as: UTF8.self)
    }
}
