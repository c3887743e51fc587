/// The rectangles of an SVG picture, in the forms that generators of QR codes write. Transformations are ignored.
enum SVGBoxes {
    static func boxes(in svg: [UInt8]) -> [FilledBox] {
        var (boxes, index) = ([FilledBox](), 0)
        while boxes.count < FilledBox.countMost, let open = svg.find("<", from: index) {
            index = svg.find(">", from: open) ?? svg.count
            let isPath = svg.has("<path", at: open)
            guard isPath || svg.has("<rect", at: open) else { continue }
            let tag = svg[open..<index].map { $0 == UInt8(ascii: "'") ? UInt8(ascii: "\"") : max($0, 0x20) }
            let colour = value(" stroke=\"", in: tag) + value(" fill=\"", in: tag)
            let isLight = colour.has("#f", at: 0) || colour.has("#F", at: 0) || colour.has("white", at: 0)
            for var box in isPath ? pieces(ofPath: value(" d=\"", in: tag)) : [rectangle(tag)] {
                box.isDark = !isLight
                boxes.append(box)
            }
        }
        return boxes
    }

    private static func value(_ start: StaticString, in tag: [UInt8]) -> [UInt8] {
        guard let found = tag.find(start) else { return [] }
        return Array(tag[(found + start.utf8CodeUnitCount)...].prefix { $0 != UInt8(ascii: "\"") })
    }

    private static func rectangle(_ tag: [UInt8]) -> FilledBox {
        func number(_ start: StaticString) -> Double {
            var text = value(start, in: tag)[...]
            return takeNumber(&text) ?? 0
        }
        let (x, y) = (number(" x=\""), number(" y=\""))
        var box = FilledBox(at: (x, -y))
        box.include((x + number(" width=\""), -y - number(" height=\"")))
        return box
    }

    /// A box around each piece. A horizontal line is a row of modules, one unit high.
    private static func pieces(ofPath path: [UInt8]) -> [FilledBox] {
        var (boxes, rest) = ([FilledBox](), path[...])
        var (point, start) = ((x: 0.0, y: 0.0), (x: 0.0, y: 0.0))
        while boxes.count < FilledBox.countMost, let command = rest.popFirst() {
            let base = command >= UInt8(ascii: "a") ? point : (x: 0.0, y: 0.0)
            let letter = Unicode.Scalar(command | 0x20)
            switch letter {
            case "m", "l": point = (base.x + (takeNumber(&rest) ?? 0), base.y + (takeNumber(&rest) ?? 0))
            case "h": point.x = base.x + (takeNumber(&rest) ?? 0)
            case "v": point.y = base.y + (takeNumber(&rest) ?? 0)
            case "z": point = start
            default: continue
            }
            if letter == "m" || boxes.isEmpty {
                boxes.append(FilledBox(at: (point.x, -point.y)))
                start = point
            }
            boxes[boxes.count - 1].include((point.x, -point.y))
        }
        return boxes.map(\.thickened)
    }

    private static func takeNumber(_ text: inout ArraySlice<UInt8>) -> Double? {
        text = text.drop { $0 == 0x20 || $0 == UInt8(ascii: ",") }
        let sign = text.first == UInt8(ascii: "-") ? 1 : 0
        let length = sign + text.dropFirst(sign).prefix { $0 &- 0x30 < 10 || $0 == UInt8(ascii: ".") }.count
        defer { text = text.dropFirst(length) }
        return Double(String(decoding: text.prefix(min(length, 16)), as: UTF8.self))
    }
}
