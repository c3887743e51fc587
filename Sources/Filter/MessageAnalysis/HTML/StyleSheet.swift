import MessageFormat

/// What the `style` elements of a page may do to its text. Only selectors of one class are evaluated.
struct StyleSheet {
    /// If so, the colours of an element cannot be told from its attributes alone.
    private(set) var setsColours = false
    private var hidingClasses: Set<String> = []

    mutating func add(_ rules: ArraySlice<UInt8>) {
        let text = rules.withoutCSSComments
        var index = text.startIndex
        while case let open = text.find("{", from: index), open < text.endIndex {
            // A statement such as `@import` ends with a semicolon.
            var selectors = text[text[index...].skipBack(from: open) { $0 != ";" }..<open].trimmed
            if selectors.begins("<!--") { selectors = selectors.dropFirst(4) }
            var depth = 0
            let close = text.skip(from: open) {
                if $0 == "{" { depth += 1 } else if $0 == "}" { depth -= 1 }
                return depth > 0
            }
            index = close + 1
            // Rules in `@media` apply only to some screens.
            guard !selectors.contains(0x40) else { continue }
            var style = TextStyle()
            style.apply(text[open + 1..<close])
            if style.background != TextStyle().background || style.colour != TextStyle().colour {
                setsColours = true
            }
            let hides = style.isRemoved || style.isInvisible
            guard hides || !hidingClasses.isEmpty && text[open..<close].mentions("display") else { continue }
            for selector in selectors.split(separator: 0x2C).map(\.trimmed) where selector.first == 0x2E {
                let name = String(lowering: selector.dropFirst())
                if hides { hidingClasses.insert(name) } else { hidingClasses.remove(name) }
            }
        }
    }

    func hides(classes: ArraySlice<UInt8>) -> Bool {
        !hidingClasses.isEmpty
            && classes.split { $0.isSpace }.contains { hidingClasses.contains(String(lowering: $0)) }
    }
}
