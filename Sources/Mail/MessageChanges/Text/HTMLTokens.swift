import MessageFormat

/// Cuts HTML into tags and text, so that `<body>` in a comment, a style or an attribute is not mistaken for the tag.
struct HTMLTokens: Sequence, IteratorProtocol {
    enum Kind: Equatable {
        case text, space
        /// With the name in lower case.
        case open(String), close(String)
        /// A comment, a declaration, or a whole element whose content is not shown.
        case hidden
        /// A tag or a hidden token without its end. It would swallow what is added after it.
        case unfinished
    }

    private static let rawElements: Set = ["style", "script", "title"]
    private static let headElements: Set = ["html", "head", "meta", "link", "base"]

    private let html: [UInt8]
    private var position: Int

    init(_ html: [UInt8]) { (self.html, position) = (html, html.markOctets) }

    /// The offset before everything that is shown.
    var contentStart: Int {
        for (kind, range) in self {
            switch kind {
            case .open("body"): return range.upperBound
            case .space, .hidden, .close("head"): continue
            case .open(let name) where Self.headElements.contains(name): continue
            case .text, .open, .close, .unfinished: return range.lowerBound
            }
        }
        return html.count
    }

    /// The offset after everything that is shown. Quoted messages may have their own `</body>`.
    var contentEnd: Int {
        var end: Int?
        for (kind, range) in self {
            switch kind {
            case .close("body"), .close("html"), .unfinished: end = end ?? range.lowerBound
            case .space, .hidden: continue
            case .text, .open, .close: end = nil
            }
        }
        return end ?? html.count
    }

    mutating func next() -> (kind: Kind, range: Range<Int>)? {
        guard position < html.count else { return nil }
        let (start, (kind, end)) = (position, token())
        position = end ?? html.count
        return (end == nil ? .unfinished : kind, start..<position)
    }

    private func token() -> (Kind, end: Int?) {
        if html[position] == 0x3C, position + 1 < html.count {
            let second = html[position + 1]
            if second.isLetter || second == 0x2F { return tag(isClosing: second == 0x2F) }
            if html[position...].starts(with: "<!--".utf8) { return (.hidden, commentEnd()) }
            if second == 0x21 || second == 0x3F {
                return (.hidden, html.position(of: ">", from: position).map { $0 + 1 })
            }
        }
        let end = html.next(0x3C, from: position + 1)
        return (html[position..<end].allSatisfy(\.isSpace) ? .space : .text, end)
    }

    private func tag(isClosing: Bool) -> (Kind, end: Int?) {
        let name = name(at: position + (isClosing ? 2 : 1))
        let end = tagEnd(from: position)
        if isClosing { return (.close(name), end) }
        guard Self.rawElements.contains(name), var index = end else { return (.open(name), end) }
        while let close = html.position(of: "</", from: index) {
            index = close + 2
            if self.name(at: index) == name { return (.hidden, tagEnd(from: index)) }
        }
        return (.hidden, nil)
    }

    private func name(at start: Int) -> String {
        String(lowering: html[start...].prefix { !$0.isSpace && $0 != 0x2F && $0 != 0x3E })
    }

    private func tagEnd(from start: Int) -> Int? {
        var (index, expectsValue) = (start, false)
        while index < html.count {
            let octet = html[index]
            if octet == 0x3E { return index + 1 }
            if expectsValue, octet == 0x22 || octet == 0x27 { index = html.next(octet, from: index + 1) }
            if !octet.isSpace { expectsValue = octet == 0x3D }
            index += 1
        }
        return nil
    }

    /// Browsers also end a comment at `<!-->` and at `--!>`.
    private func commentEnd() -> Int? {
        var index = html.next(0x3E, from: position + 4)
        while index < html.count {
            let end = html[index - 1] == 0x21 && index >= position + 7 ? index - 1 : index
            if html[end - 1] == 0x2D, html[end - 2] == 0x2D { return index + 1 }
            index = html.next(0x3E, from: index + 1)
        }
        return nil
    }
}
