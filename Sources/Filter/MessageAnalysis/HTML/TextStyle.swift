/// The inherited CSS properties that decide whether text can be read.
struct TextStyle {
    private enum Property: UInt16 {
        case display, visibility, opacity, fontSize, colour, background, extent, overflow, offset, indent,
            position

        /// Stands for several CSS properties, which do not override each other.
        var isGroup: Bool { self == .background || self == .extent || self == .offset || self == .indent }
    }

    /// No descendant can undo this.
    var isRemoved = false
    var isInvisible = false
    var isTiny = false
    /// Nil if it is not known.
    var colour: Colour? = .rgb(0)
    var background: Colour? = .rgb(0xFFFFFF)

    var hidesText: Bool { isRemoved || isInvisible || isTiny || colour?.vanishes(on: background) == true }

    /// Applies declarations such as `color: red; display: none`.
    ///
    /// - Parameter isUndisplayed: a class or the attribute `hidden` hides the element, unless `display` overrides it.
    mutating func apply(_ declarations: ArraySlice<UInt8>, isUndisplayed: Bool = false) {
        let text = declarations.withoutCSSComments
        var (isUndisplayed, isClear, isFlat, clips) = (isUndisplayed, false, false, false)
        var (isPositioned, isOffset, isIndented) = (false, false, false)
        var important: UInt16 = 0
        var index = text.startIndex
        while index < text.endIndex {
            let start = text.skip(from: index) { $0.isSpace }
            let nameEnd = text.skip(from: start) { $0.isLetter || $0 == "-" }
            let end = text.declarationEnd(from: nameEnd)
            index = end + 1
            guard let property = Self.properties[text.key(start..<nameEnd)],
                case let colon = text.skip(from: nameEnd, while: { $0.isSpace }), text.at(colon) == ":"
            else { continue }
            let valueEnd = text[..<end].find("!", from: colon)
            let bit: UInt16 = 1 << property.rawValue
            if valueEnd < end {
                important |= bit
            } else if important & bit != 0, !property.isGroup {
                continue
            }
            let value = text[colon + 1..<valueEnd].trimmed
            switch property {
            case .display: isUndisplayed = value.spells("none")
            case .visibility: isInvisible = value.spells("hidden") || value.spells("collapse")
            case .opacity: isClear = value.quantity?.amount ?? 1 < 0.1
            case .fontSize: setFontSize(value)
            case .colour: if !value.begins("inherit") { colour = Colour(value) }
            case .background: setBackground(value)
            case .extent:
                if let (amount, unit) = value.quantity,
                    amount == 0 || amount <= 1 && value.has("px", at: unit)
                {
                    isFlat = true
                }
            case .overflow: clips = value.begins("hidden")
            case .offset: if let (amount, _) = value.quantity, amount <= -900 { isOffset = true }
            case .indent: if let (amount, _) = value.quantity, amount <= -900 { isIndented = true }
            case .position: isPositioned = !value.spells("static")
            }
        }
        if isUndisplayed || isClear || isIndented || isFlat && clips || isPositioned && isOffset {
            isRemoved = true
        }
    }

    mutating func setBackground(_ value: ArraySlice<UInt8>) {
        let declared = value.mentions("url(") ? nil : Colour(value)
        if declared != .transparent { background = declared }
    }

    private mutating func setFontSize(_ value: ArraySlice<UInt8>) {
        guard let (amount, unit) = value.quantity else {
            isTiny = isTiny && value.begins("inherit")
            return
        }
        guard amount >= 0 else { return }
        if value.at(unit) == "%" {
            isTiny = isTiny || amount <= 15
        } else if value.has("em", at: unit) {
            isTiny = isTiny || amount <= 0.15
        } else {
            isTiny = amount <= (value.has("px", at: unit) || value.has("pt", at: unit) ? 2 : 0.1)
        }
    }

    private static let properties = Keywords<Property>([
        ("display", .display), ("visibility", .visibility), ("opacity", .opacity),
        ("font-size font", .fontSize),
        ("color", .colour), ("background background-color background-image", .background),
        ("height max-height width max-width", .extent), ("overflow", .overflow),
        ("left top", .offset), ("text-indent margin-left margin-top", .indent), ("position", .position),
    ])
}

enum Colour: Equatable {
    case rgb(Int32)
    case transparent

    /// Colours whose channels differ by less than this in sum look the same.
    private static let contrastLeast: Int32 = 30
    private static let names = Keywords<Colour>([
        ("white snow ivory ghostwhite", .rgb(0xFFFFFF)), ("black", .rgb(0)), ("red", .rgb(0xFF0000)),
        ("blue", .rgb(0xFF)), ("yellow", .rgb(0xFFFF00)), ("transparent", .transparent),
    ])

    init?(_ text: ArraySlice<UInt8>) {
        let start = text.skip(from: text.startIndex) { $0 == "#" || $0.isSpace }
        let word = start..<text.skip(from: start) { $0.isLetterOrDigit }
        if word.count == 6 || word.count == 3, let value = text[word].number(radix: 16) {
            let spread: Int = (value & 0xF00) << 8 | (value & 0xF0) << 4 | value & 0xF
            self = .rgb(Int32(word.count == 6 ? value : spread * 17))
        } else if text.has("rgb", at: start) {
            let channels = text.prefix { $0 != ")" }.split(maxSplits: 4) { !$0.isDigit && $0 != "." }
                .compactMap { $0.quantity?.amount }
            let alpha = channels.count > 3 ? channels[3] : 1
            guard channels.count >= 3, alpha < 0.1 || alpha > 0.9 else { return nil }
            self =
                alpha < 0.1
                ? .transparent : .rgb(channels.prefix(3).reduce(0) { $0 << 8 | Int32(min($1, 255)) })
        } else if let named = Self.names[text.key(word)] {
            self = named
        } else {
            return nil
        }
    }

    func vanishes(on background: Colour?) -> Bool {
        guard case .rgb(let front) = self else { return true }
        guard case .rgb(let back) = background else { return false }
        func distance(_ shift: Int32) -> Int32 { abs((front >> shift & 0xFF) - (back >> shift & 0xFF)) }
        return distance(0) + distance(8) + distance(16) < Self.contrastLeast
    }
}

extension ArraySlice<UInt8> {
    var withoutCSSComments: Self {
        guard find("*", from: startIndex) < endIndex else { return self }
        var (kept, rest) = (Self(), self)
        while let open = rest.position(of: "/*") {
            kept += rest[..<open]
            kept.append(0x20)
            rest = rest[(rest[(open + 2)...].position(of: "*/") ?? endIndex)...].dropFirst(2)
        }
        return kept + rest
    }

    /// The next semicolon outside quotes and parentheses, or the end.
    fileprivate func declarationEnd(from start: Int) -> Int {
        var index = start
        while true {
            index = skip(from: index) { $0 != ";" && $0 != "'" && $0 != "\"" && $0 != "(" }
            guard index < endIndex, self[index] != ";" else { return index }
            index = find(self[index] == "(" ? ")" : Unicode.Scalar(self[index]), from: index + 1) + 1
        }
    }

    /// The decimal number at the start, and the index of its unit.
    var quantity: (amount: Double, unit: Int)? {
        let start = first == 0x2D ? startIndex + 1 : startIndex
        let point = skip(from: start) { $0.isDigit }
        let end = at(point) == "." ? skip(from: point + 1) { $0.isDigit } : point
        guard end > start else { return nil }
        var (whole, fraction) = (0.0, 0.0)
        for index in start..<point { whole = whole * 10 + Double(self[index] - 0x30) }
        for index in stride(from: end - 1, to: point, by: -1) {
            fraction = (fraction + Double(self[index] - 0x30)) / 10
        }
        return (start > startIndex ? -(whole + fraction) : whole + fraction, end)
    }
}
