/// What a content stream draws (ISO 32000 §8, §9): filled rectangles, pictures of its own, and text.
struct PDFDrawing {
    /// A string in the encoding of its font.
    typealias Run = (font: String, octets: [UInt8], followsGap: Bool)

    private struct State {
        /// Only scaling and moving matter: a code that is turned as a whole can still be read.
        var (scaleX, scaleY, left, bottom) = (1.0, 1.0, 0.0, 0.0)
        var shade = 0.0
    }

    private static let operandsMost = 16
    private static let savedMost = 64
    private static let runsMost = 10_000
    private static let imagesMost = 32
    /// A gap between words, in thousandths of the font size.
    private static let gapLeast = 150.0

    private(set) var boxes: [FilledBox] = []
    private(set) var images: [PDFDocument.Object] = []
    private(set) var runs: [Run] = []
    private var state = State()
    private var saved: [State] = []
    /// Around each piece of the current path.
    private var path: [FilledBox] = []
    private var (font, line, hasGap) = ("", 0.0, false)

    init(_ content: [UInt8]) {
        var (reader, operands) = (PDFReader(content), [PDFValue]())
        while let value = reader.next() {
            guard let word = value.word else {
                if operands.count < Self.operandsMost { operands.append(value) }
                continue
            }
            if word == "BI" { readImage(&reader) }
            draw(word, operands.compactMap(\.number))
            write(word, operands)
            operands.removeAll(keepingCapacity: true)
        }
    }

    private mutating func draw(_ word: String, _ numbers: [Double]) {
        switch (word, numbers.count) {
        case ("q", _): if saved.count < Self.savedMost { saved.append(state) }
        case ("Q", _): state = saved.popLast() ?? state
        case ("cm", 6):
            (state.left, state.bottom) = point(numbers[4], numbers[5])
            state.scaleX *= numbers[0] == 0 ? numbers[1] : numbers[0]
            state.scaleY *= numbers[3] == 0 ? -numbers[2] : numbers[3]
        case ("g", 1), ("rg", 3), ("sc", 1...3), ("scn", 1...3):
            state.shade = numbers.reduce(0, +) / Double(numbers.count)
        case ("k", 4), ("sc", 4), ("scn", 4): state.shade = 1 - (numbers.max() ?? 0)
        case ("re", 4):
            path.append(FilledBox(at: point(numbers[0], numbers[1])))
            path[path.count - 1].include(point(numbers[0] + numbers[2], numbers[1] + numbers[3]))
        case ("m", 2): path.append(FilledBox(at: point(numbers[0], numbers[1])))
        case ("l", 2), ("c", 6):
            guard !path.isEmpty else { return }
            path[path.count - 1].include(point(numbers[numbers.count - 2], numbers[numbers.count - 1]))
        case ("f", _), ("F", _), ("f*", _), ("B", _), ("B*", _), ("b", _), ("b*", _):
            for var box in path.prefix(FilledBox.countMost - boxes.count) {
                box.isDark = state.shade < 0.6
                boxes.append(box)
            }
            path = []
        case ("n", _), ("S", _), ("s", _): path = []
        default: break
        }
    }

    private func point(_ x: Double, _ y: Double) -> (x: Double, y: Double) {
        (state.left + x * state.scaleX, state.bottom + y * state.scaleY)
    }

    /// Many programs place each letter on its own, so only a move to another line separates words.
    private mutating func write(_ word: String, _ operands: [PDFValue]) {
        switch word {
        case "Tf": font = operands.first?.name ?? font
        case "T*": hasGap = true
        case "Td", "TD": if operands.last?.number != 0 { hasGap = true }
        case "Tm":
            let new = point(0, operands.last?.number ?? 0).y
            (line, hasGap) = (new, hasGap || new != line)
        case "Tj", "TJ", "'", "\"":
            if !word.hasPrefix("T") { hasGap = true }
            for element in operands.last?.elements ?? [] where runs.count < Self.runsMost {
                if let shift = element.number, -shift > Self.gapLeast { hasGap = true }
                guard let octets = element.octets else { continue }
                runs.append((font, octets, hasGap))
                hasGap = false
            }
        default: break
        }
    }

    /// §8.9.7
    private mutating func readImage(_ reader: inout PDFReader) {
        let entries = PDFReader.pairs(reader.values(until: "ID"))
        let (octets, start) = (reader.octets, min(reader.index + 1, reader.octets.count))
        var end = start
        while let found = octets.find("EI", from: end) {
            end = found + 2
            let before = octets[found - 1]
            guard before <= 0x20 || before == UInt8(ascii: ">"), octets.number(at: end, octets: 1) <= 0x20
            else {
                continue
            }
            if images.count < Self.imagesMost {
                images.append(.init(value: .dictionary(entries), stream: octets[start..<found]))
            }
            return reader.index = end
        }
        reader.index = octets.count
    }
}
