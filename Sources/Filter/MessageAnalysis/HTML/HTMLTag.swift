/// A start or end tag with the attributes that matter to the filter, split as the HTML standard's tokenizer does.
struct HTMLTag {
    enum Kind {
        case inline, block
        /// A block that the next one of its name closes.
        case item
        case lineBreak, empty, anchor, area, image, font, form, input, frame, link, meta, base, html
        /// For a browser its content is not markup, but some mail programs show it.
        case literal
        case script, style, title, unknown
    }

    private enum Attribute {
        case href, source, style, classes, colour, backgroundColour, backgroundImage, size, width, height
        case type, content, hidden, svgHref, action, formAction, data, media
    }

    private enum OptionalEnd { case anyBlock, cell, row, definition }

    let key: UInt128
    let kind: Kind
    /// The index after the tag.
    private(set) var end = 0
    private(set) var href, source, style, classes, colour, backgroundColour, size, width, height, type,
        content: Range<Int>?
    /// The URLs of a form, of its submit button, and of an object.
    private(set) var action, formAction, data: Range<Int>?
    private(set) var svgHref, media: Range<Int>?
    private(set) var hasBackgroundImage = false
    private(set) var hasEventHandler = false
    private(set) var isHidden = false

    /// - Parameter start: the index of the name.
    init(_ text: [UInt8], at start: Int) {
        var index = text.skip(from: start) { !Self.endsName($0) }
        key = text.key(start..<index)
        // Office writes tags such as `o:p`.
        kind = Self.kinds[key] ?? (text[start..<index].contains(0x3A) ? .inline : .unknown)
        while true {
            index = text.skip(from: index) { $0.isSpace || $0 == "/" }
            guard index < text.count, text[index] != ">" else { break }
            let name = index..<text.skip(from: index + 1) { !Self.endsName($0) && $0 != "=" }
            index = text.skip(from: name.upperBound) { $0.isSpace }
            let value = Self.value(text, at: &index)
            if let attribute = Self.attributes[text.key(name)] {
                set(attribute, to: value)
            } else if text.has("on", at: name.lowerBound), !value.isEmpty {
                hasEventHandler = true
            }
        }
        end = min(index + 1, text.count)
    }

    /// Whether this start tag of a block ends the open block with that key, whose end tag is optional.
    func ends(_ open: UInt128) -> Bool {
        switch Self.optionalEnds[open] {
        case .anyBlock: true
        case .cell: Self.optionalEnds[key] == .cell || Self.optionalEnds[key] == .row
        case .definition: Self.optionalEnds[key] == .definition
        case .row, nil: kind == .item && key == open
        }
    }

    static func isBlock(_ key: UInt128) -> Bool { kinds[key] == .block || kinds[key] == .item }

    @inline(__always) static func endsName(_ octet: UInt8) -> Bool {
        octet == ">" || octet == "/" || octet.isSpace
    }

    private static func value(_ text: [UInt8], at index: inout Int) -> Range<Int> {
        guard text.at(index) == "=" else { return index..<index }
        let start = text.skip(from: index + 1) { $0.isSpace }
        guard text.at(start) == "\"" || text.at(start) == "'" else {
            index = text.skip(from: start) { !$0.isSpace && $0 != ">" }
            return start..<index
        }
        index = text.find(Unicode.Scalar(text[start]), from: start + 1) + 1
        return start + 1..<index - 1
    }

    /// Of a repeated attribute, browsers use the first.
    private mutating func set(_ attribute: Attribute, to value: Range<Int>) {
        switch attribute {
        case .href: href = href ?? value
        case .source: source = source ?? value
        case .svgHref: svgHref = svgHref ?? value
        case .action: action = action ?? value
        case .formAction: formAction = formAction ?? value
        case .data: data = data ?? value
        case .media: media = media ?? value
        case .style: style = style ?? value
        case .classes: classes = classes ?? value
        case .colour: colour = colour ?? value
        case .backgroundColour: backgroundColour = backgroundColour ?? value
        case .size: size = size ?? value
        case .width: width = width ?? value
        case .height: height = height ?? value
        case .type: type = type ?? value
        case .content: content = content ?? value
        case .backgroundImage: hasBackgroundImage = true
        case .hidden: isHidden = true
        }
    }

    private static let optionalEnds = Keywords<OptionalEnd>([
        ("p head", .anyBlock), ("td th", .cell), ("tr", .row), ("dd dt", .definition),
    ])

    private static let attributes = Keywords<Attribute>([
        ("href", .href), ("xlink:href", .svgHref), ("src", .source), ("action", .action),
        ("formaction", .formAction), ("data", .data), ("media", .media), ("style", .style),
        ("class", .classes),
        ("color text", .colour), ("bgcolor", .backgroundColour), ("background", .backgroundImage),
        ("size", .size),
        ("width", .width), ("height", .height), ("type http-equiv", .type), ("content", .content),
        ("hidden", .hidden),
    ])

    private static let kinds = Keywords<Kind>([
        (
            "abbr acronym b bdi bdo big blink cite code del dfn em i ins kbd label map mark nobr picture q s samp",
            .inline
        ),
        ("small span strike strong sub sup time tt u var", .inline),
        (
            "address article aside audio blockquote body button caption center colgroup details dir div dl fieldset",
            .block
        ),
        (
            "figcaption figure footer h1 h2 h3 h4 h5 h6 head header legend main marquee menu nav noscript ol pre",
            .block
        ),
        ("section select summary svg table tbody tfoot thead ul video xml", .block),
        ("p li dd dt td th tr option", .item), ("br hr", .lineBreak),
        ("wbr col param source basefont path track bgsound keygen", .empty),
        ("textarea xmp noembed noframes", .literal),
        ("a v:roundrect", .anchor), ("area", .area), ("img image", .image), ("font", .font), ("form", .form),
        ("input", .input), ("iframe frame object embed", .frame), ("link", .link), ("meta", .meta),
        ("base", .base),
        ("html", .html), ("script", .script), ("style", .style), ("title", .title),
    ])
}
