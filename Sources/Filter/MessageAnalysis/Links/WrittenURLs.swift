import MessageFormat
import PublicSuffixes

/// Finds URLs and host names in running text.
enum WrittenURLs {
    /// What a mail program would turn into links: text that starts with a web scheme or with "www.".
    static func ranges(in text: [UInt8]) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var (colon, dot, index) = (-1, -1, 0)
        while ranges.count <= ViewLimits.urlsMost {
            if colon < index { colon = text.find(":", from: index) }
            if dot < index { dot = text.find(".", from: index) }
            let mark = min(colon, dot)
            guard mark < text.count else { break }
            index = mark + 1
            guard let start = start(before: mark, in: text), start >= ranges.last?.upperBound ?? 0 else {
                continue
            }
            let end = end(from: mark == colon ? mark + 3 : mark + 1, in: text)
            if end > mark + 3 { ranges.append(start..<end) }
            index = end
        }
        return ranges
    }

    /// The first name with a known top-level domain, or a URL's host. Nil if the text has a mail address before it.
    static func firstHost(in text: [UInt8]) -> ArraySlice<UInt8>? {
        var dot = text.find(".", from: 0)
        while dot < text.count {
            let start = text.skipBack(from: dot, while: isNameText)
            let stop = text.skip(from: dot, while: isNameText)
            if text.at(start - 1) == "@" || text.at(stop) == "@" { return nil }
            let name = text[start..<max(dot, text.skipBack(from: stop) { $0 == "." })]
            if start < dot, let last = name.lastIndex(of: 0x2E), !name.mentions("..") {
                if text.has("://", at: start - 3) || name.begins("www.") { return name }
                let ending = name[(last + 1)...]
                if fileEndings[text.key(ending.indices)] == nil,
                    PublicSuffixList.contains(String(lowering: ending))
                {
                    return name
                }
            }
            dot = text.find(".", from: stop)
        }
        return nil
    }

    /// Top-level domains that more often end a file name.
    private static let fileEndings = Keywords([("zip mov md py sh rs so java", true)])

    /// ASCII and the two-octet letters of UTF-8: Latin, Greek and Cyrillic.
    private static func isNameText(_ octet: UInt8) -> Bool {
        octet.isHostText || octet >= 0x80 && octet < 0xE0 && octet != 0xC2
    }

    private static func start(before mark: Int, in text: [UInt8]) -> Int? {
        if text[mark] == "." {
            return text.has("www", at: mark - 3) && !text.at(mark - 4).isLetterOrDigit
                && text.at(mark - 4) != "@" ? mark - 3 : nil
        }
        guard text.has("://", at: mark) else { return nil }
        if text.has("https", at: mark - 5) { return mark - 5 }
        if text.has("http", at: mark - 4) { return mark - 4 }
        return text.has("ftp", at: mark - 3) ? mark - 3 : nil
    }

    private static func end(from start: Int, in text: [UInt8]) -> Int {
        var (index, open, isInHost) = (start, 0, true)
        scan: while index < text.count {
            switch text[index] {
            case 0...0x20, "<", ">", "\"": break scan
            case "/", "?", "#": isInHost = false
            case "(", "[":
                if isInHost, index > start { break scan }
                open += 1
            case ")", "]":
                if open == 0 { break scan }
                open -= 1
            case ",", ";", "'", "|", "*", "!": if isInHost { break scan }
            case 0xC2...: if endsURL(text, at: index, isInHost: isInHost) { break scan }
            default: break
            }
            index += 1
        }
        return max(start, text.skipBack(from: index) { ".,;:!?'*".utf8.contains($0) })
    }

    /// Spaces and punctuation outside ASCII, and Asian text, which follows a host name without a space.
    private static func endsURL(_ text: [UInt8], at index: Int, isInHost: Bool) -> Bool {
        switch (text[index], text.at(index + 1), text.at(index + 2)) {
        case (0xC2, 0xAD, _), (0xE2, 0x80, 0x8B...0x8D): false
        case (0xC2, _, _), (0xE2...0xE3, 0x80, _), (0xEF, 0xBC, 0x80...0x8C): true
        case (0xE3...0xED, _, _): isInHost && text[index - 1].isLetter
        default: false
        }
    }
}
