import MessageFormat

/// Reads HTML in one pass, without building a tree, and separates visible text, hidden text and URLs.
struct HTMLScanner {
    struct Reference {
        var url: ArraySlice<UInt8>
        var source: Link.Source
        /// The text of an anchor in `visible`.
        var shown = 0..<0
    }

    /// If more elements are open, the outer half is forgotten.
    private static let elementsDeepest = 512
    /// How many unclosed elements an end tag can close.
    private static let unclosedMost = 32
    /// Browsers look this far for a charset.
    private static let charsetOctets = 1024

    private(set) var visible: [UInt8] = []
    private(set) var hidden: [UInt8] = []
    private(set) var facts = HTMLFacts()
    private(set) var references: [Reference] = []
    private(set) var base: ArraySlice<UInt8>?

    private var style = TextStyle()
    private var sheet = StyleSheet()
    private var elements: [(key: UInt128, outerStyle: TextStyle)] = []
    /// The open anchor's index in `references`, and where its text starts.
    private var anchor: (index: Int, start: Int)?
    /// The white space to write before the next visible word.
    private var gap: UInt8?
    /// Elements whose end tag was not found. Searching again would take quadratic time.
    private var unterminated: [UInt128] = []

    /// - Parameter text: valid UTF-8.
    init(_ text: [UInt8]) {
        visible.reserveCapacity(text.count / 4)
        scan(text)
        closeAnchor()
        if !hidden.isASCII { hidden = Self.withoutFiller(hidden) }
    }

    private mutating func scan(_ text: [UInt8]) {
        var index = 0
        while index < text.count {
            let open = text.find("<", from: index)
            if open > index { write(text, index..<open) }
            index = open < text.count ? readMarkup(text, at: open) : open
        }
    }

    static func declaredCharset(_ text: [UInt8]) -> String? {
        guard let found = text.prefix(charsetOctets).position(of: "charset=") else { return nil }
        let start = text.skip(from: found + 8) { $0 == "\"" || $0 == "'" }
        // A page whose declaration can be read as ASCII is not in UTF-16.
        if text.has("utf", at: start) || text.has("unicode", at: start) || text.has("ucs", at: start) {
            return nil
        }
        return String(lowering: text[start..<text.skip(from: start) { $0.isHostText }])
    }

    // MARK: Text

    private mutating func write(_ text: [UInt8], _ range: Range<Int>) {
        if style.hidesText {
            var gap: UInt8? = 0x20
            Self.write(text, range, to: &hidden, gap: &gap)
        } else {
            Self.write(text, range, to: &visible, gap: &gap)
        }
    }

    private static func write(
        _ text: [UInt8], _ range: Range<Int>, to output: inout [UInt8], gap: inout UInt8?
    ) {
        func isOrdinary(_ octet: UInt8) -> Bool {
            octet > 0x20 && octet != "&" && octet != "<" && octet != 0xC2
        }
        var index = range.lowerBound
        while index < range.upperBound {
            let start = index
            if text[start] <= 0x20 || text.has("\u{A0}", at: start) {
                if text[start] != 0 { gap = gap ?? 0x20 }
                index += text[start] == 0xC2 ? 2 : 1
                continue
            }
            let entity = text[start] == "&" ? HTMLEntities.read(text, at: start, isInAttribute: false) : nil
            index = entity?.end ?? start + 1
            if let entity, entity.scalar.value <= 0x20 || entity.scalar.value == 0xA0 {
                gap = gap ?? 0x20
                continue
            }
            if let gap, !output.isEmpty { output.append(gap) }
            gap = nil
            if let entity {
                UTF8.encode(entity.scalar) { output.append($0) }
                continue
            }
            while index < range.upperBound,
                isOrdinary(text[index]) || text[index] == " " && isOrdinary(text.at(index + 1))
            {
                index += 1
            }
            output += text[start..<index]
        }
    }

    /// Newsletters pad their hidden preview line with hundreds of invisible characters, which are not text.
    private static func withoutFiller(_ text: [UInt8]) -> [UInt8] {
        var kept: [UInt8] = []
        var index = 0
        while index < text.count {
            switch (text[index], text.at(index + 1), text.at(index + 2)) {
            case (0xC2, 0xAD, _), (0xCD, 0x8F, _): index += 2
            case (0xE2, 0x80, 0x80...0x8F), (0xEF, 0xBB, 0xBF): index += 3
            default:
                if text[index] != " " || kept.last ?? 0x20 != 0x20 { kept.append(text[index]) }
                index += 1
            }
        }
        return kept
    }

    // MARK: Markup

    /// Returns the index after the markup that starts at `open`.
    private mutating func readMarkup(_ text: [UInt8], at open: Int) -> Int {
        let next = text.at(open + 1)
        if next.isLetter || next == "/" && text.at(open + 2).isLetter {
            let tag = HTMLTag(text, at: next == "/" ? open + 2 : open + 1)
            facts.tagCount += 1
            if tag.kind == .unknown { countSplitWord(text, open..<tag.end) }
            guard next == "/" else { return start(tag, text) }
            end(tag)
            return tag.end
        }
        guard next == "!" || next == "?" || next == "/" else {
            write(text, open..<open + 1)
            return open + 1
        }
        var close = text.find(">", from: open)
        if text.has("<!--", at: open) {
            facts.commentCount += 1
            let first = close
            while close < text.count, !text.has("--", at: close - 2),
                close < open + 7 || !text.has("--!", at: close - 3)
            {
                close = text.find(">", from: close + 1)
            }
            if text.has("[if", at: open + 4) { readConditionalComment(text, first..<close) }
        }
        countSplitWord(text, open..<close + 1)
        return close + 1
    }

    /// Outlook shows the content of these comments, so their links count.
    private mutating func readConditionalComment(_ text: [UInt8], _ range: Range<Int>) {
        let comment = Array(text[range])
        var index = 0
        while case let open = comment.find("<", from: index), open < comment.count {
            index = open + 1
            guard comment.has("a", at: index) || comment.has("v:", at: index) else { continue }
            let tag = HTMLTag(comment, at: index)
            refer(to: tag.href, comment, as: .anchor)
            index = tag.end
        }
    }

    private mutating func countSplitWord(_ text: [UInt8], _ markup: Range<Int>) {
        if text.at(markup.lowerBound - 1).isLetter, text.at(markup.upperBound).isLetter {
            facts.splitWordCount += 1
        }
    }

    /// Returns the index where scanning continues.
    private mutating func start(_ tag: HTMLTag, _ text: [UInt8]) -> Int {
        if tag.hasEventHandler { facts.scriptCount += 1 }
        refer(to: tag.formAction, text, as: .form)
        switch tag.kind {
        case .inline, .font: push(tag, text)
        case .unknown:
            facts.unknownTagCount += 1
            push(tag, text)
        case .block, .item:
            if tag.kind == .item, elements.last?.key == tag.key { end(tag) }
            if style.hidesText { endHiddenBlock(before: tag) }
            push(tag, text)
            breakLine()
        case .literal:
            push(tag, text)
            breakLine()
            return readLiteral(after: tag, text)
        case .lineBreak: breakLine()
        case .anchor:
            if anchor != nil { end(tag) }
            push(tag, text)
            if refer(to: tag.href ?? tag.svgHref, text, as: .anchor) {
                anchor = (references.count - 1, visible.count)
            }
        case .area: refer(to: tag.href, text, as: .anchor)
        case .image: readImage(tag, text)
        case .form:
            facts.formCount += 1
            refer(to: tag.action, text, as: .form)
            push(tag, text)
        case .input: if let type = tag.type, text[type].spells("password") { facts.passwordFieldCount += 1 }
        case .frame:
            facts.frameCount += 1
            refer(to: tag.source, text, as: .resource)
            refer(to: tag.data, text, as: .resource)
            return readLiteral(after: tag, text)
        case .link: refer(to: tag.href, text, as: .resource)
        case .meta: readMeta(tag, text)
        case .base:
            base = base ?? tag.href.map { HTMLEntities.attribute(text, $0) }
        case .html: facts.hasHTMLTag = true
        case .script, .style, .title: return readRawText(after: tag, text)
        case .empty: break
        }
        return tag.end
    }

    private mutating func end(_ tag: HTMLTag) {
        if tag.kind == .anchor { closeAnchor() }
        let index = elements.indices.suffix(Self.unclosedMost).last { elements[$0].key == tag.key }
        if let index, index + 1 < elements.count { close(from: index + 1) }
        if tag.kind == .block || tag.kind == .item || tag.kind == .lineBreak || tag.kind == .literal {
            breakLine()
        }
        if let index { close(from: index) }
    }

    /// In `<p hidden><div>text`, the text is visible.
    private mutating func endHiddenBlock(before tag: HTMLTag) {
        let recent = elements.indices.suffix(Self.unclosedMost)
        guard let index = recent.last(where: { HTMLTag.isBlock(elements[$0].key) }),
            tag.ends(elements[index].key)
        else { return }
        // Browsers carry an unclosed `font` over to the next paragraph.
        let ownStyle = index + 1 < elements.count ? elements[index + 1].outerStyle : style
        if ownStyle.hidesText || style.isRemoved { close(from: index) }
    }

    private mutating func close(from index: Int) {
        style = elements[index].outerStyle
        elements.removeLast(elements.count - index)
    }

    private mutating func breakLine() { if !style.isRemoved { gap = 0x0A } }

    private mutating func push(_ tag: HTMLTag, _ text: [UInt8]) {
        if elements.count == Self.elementsDeepest { elements.removeFirst(Self.elementsDeepest / 2) }
        elements.append((tag.key, style))
        var isUndisplayed = tag.isHidden
        if let classes = tag.classes {
            if sheet.setsColours { (style.colour, style.background, style.isTiny) = (nil, nil, false) }
            if sheet.hides(classes: text[classes]) { isUndisplayed = true }
        }
        if tag.kind == .anchor { style.colour = nil }
        if tag.kind == .font, tag.size != nil { style.isTiny = false }
        if tag.kind == .font || tag.kind == .block, let colour = tag.colour {
            style.colour = Colour(text[colour])
        }
        if let colour = tag.backgroundColour { style.setBackground(text[colour]) }
        if let declarations = tag.style {
            style.apply(HTMLEntities.attribute(text, declarations), isUndisplayed: isUndisplayed)
        } else if isUndisplayed {
            style.isRemoved = true
        }
        if tag.hasBackgroundImage { style.background = nil }
    }

    private mutating func closeAnchor() {
        if let anchor { references[anchor.index].shown = anchor.start..<visible.count }
        anchor = nil
    }

    @discardableResult
    private mutating func refer(to url: Range<Int>?, _ text: [UInt8], as source: Link.Source) -> Bool {
        guard let url, references.count <= ViewLimits.urlsMost else { return false }
        references.append(Reference(url: HTMLEntities.attribute(text, url), source: source))
        return true
    }

    private mutating func readImage(_ tag: HTMLTag, _ text: [UInt8]) {
        facts.imageCount += 1
        if anchor != nil { facts.linkedImageCount += 1 }
        refer(to: tag.source ?? tag.href ?? tag.svgHref, text, as: .image)
        func pixels(_ value: Range<Int>?) -> Int? {
            value.flatMap { text[$0].prefix(5).prefix { $0.isDigit }.number() }
        }
        guard let width = pixels(tag.width), let height = pixels(tag.height) else { return }
        if width <= 2, height <= 2 { facts.tinyImageCount += 1 }
        facts.imageAreaLargest = max(facts.imageAreaLargest, width * height)
    }

    private mutating func readMeta(_ tag: HTMLTag, _ text: [UInt8]) {
        guard let type = tag.type, text[type].spells("refresh"), let content = tag.content else { return }
        facts.hasMetaRefresh = true
        var url = HTMLEntities.attribute(text, content).drop { !$0.isLetter && $0 != "/" }
        if url.begins("url") { url = url.dropFirst(3).drop { !$0.isLetter && $0 != "/" } }
        references.append(Reference(url: url.prefix { $0 != "'" && $0 != "\"" }, source: .refresh))
    }

    private mutating func endTag(of tag: HTMLTag, _ text: [UInt8]) -> Int? {
        guard !unterminated.contains(tag.key) else { return nil }
        var index = tag.end
        while case let open = text.find("<", from: index), open < text.count {
            index = open + 1
            guard text.at(index) == "/" else { continue }
            let name = index + 1..<text.skip(from: index + 1) { $0.isLetter }
            if text.key(name) == tag.key, HTMLTag.endsName(text.at(name.upperBound)) { return open }
        }
        unterminated.append(tag.key)
        return nil
    }

    /// Reads the content separately, so that a comment or an element that starts in it cannot hide what follows.
    ///
    /// The content has no end tag of the same name, so the recursion is at most as deep as there are such names.
    private mutating func readLiteral(after tag: HTMLTag, _ text: [UInt8]) -> Int {
        guard let end = endTag(of: tag, text) else { return tag.end }
        let outer = (style, elements, unterminated)
        elements = []
        scan(Array(text[tag.end..<end]))
        (style, elements, unterminated) = outer
        return end
    }

    /// Skips content that is not markup. If the end tag is missing, some mail programs show the rest, so it is read.
    private mutating func readRawText(after tag: HTMLTag, _ text: [UInt8]) -> Int {
        if tag.kind == .script, tag.type.map({ text[$0].spells("application/ld+json") }) != true {
            facts.scriptCount += 1
            refer(to: tag.source ?? tag.href ?? tag.svgHref, text, as: .resource)
        }
        guard let end = endTag(of: tag, text) else { return tag.end }
        if tag.kind == .style, tag.media.map({ text[$0].spells("all") || text[$0].spells("screen") }) ?? true
        {
            sheet.add(text[tag.end..<end])
            if sheet.setsColours {
                // The sheet may colour the whole page.
                (style.colour, style.background) = (nil, nil)
                for index in elements.indices.suffix(Self.unclosedMost) {
                    (elements[index].outerStyle.colour, elements[index].outerStyle.background) = (nil, nil)
                }
            }
        }
        return end
    }
}
