import MessageFormat

/// What the `style` elements of a page may do to its text. Only selectors of one class are evaluated.
struct StyleSheet {
    /// If so, the colours of an element cannot be told from its attributes alone.
    private(set) var setsColours = false
    private var hidingClasses: Set<String> = []

    mutating func add(_ text: ArraySlice<UInt8>) {
        var index = text.startIndex
        while case let open = text.find("{", from: index), open < text.endIndex {
            let selectors = text[index..<open]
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
            guard style.isRemoved || style.isInvisible else { continue }
            for selector in selectors.split(separator: 0x2C).map(\.trimmed) where selector.first == 0x2E {
                hidingClasses.insert(String(lowering: selector.dropFirst()))
            }
        }
    }

    func hides(classes: ArraySlice<UInt8>) -> Bool {
        !hidingClasses.isEmpty
            && classes.split { $0.isSpace }.contains { hidingClasses.contains(String(lowering: $0)) }
    }
}
