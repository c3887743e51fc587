/// Rules out pictures without a QR code, in a fraction of the time that libzbar needs for them.
///
/// Three corners of a code have a square, which a line crosses as dark and light bars of 1, 1, 3, 1 and 1 modules.
/// libzbar needs three rows and three columns through each square. This search reads two in five of the library's rows,
/// with the library's own edges, and is content with two rows and two columns through two of the squares.
struct CornerSearch {
    /// The shade of a code's squares.
    enum Ink { case dark, light }

    /// From the start of the first bar to the end of the last, in `unit`s.
    private typealias Crossing = (span: Range<Int>, ink: Ink)
    /// In pixels.
    private typealias Square = (x: Int, y: Int, width: Int, ink: Ink)

    private static let unit = EdgeScanner.unitsPerPixel
    /// A second row must cross the square within this many rows of the first.
    private static let rowsFarthest = 4
    /// Of a large square, only this many columns on each side of the middle are read.
    private static let columnsAsideMost = 3
    /// A square can be this many times as high as it is wide, or the reverse.
    private static let stretchMost = 4
    /// One square of a code can be this many times as wide as another.
    private static let perspectiveMost = 2
    /// One square is enough if the picture is at most this many times as wide. The others may touch its border.
    private static let largeShare = 12

    private let bitmap: Bitmap
    private let spacing: Int
    private let scanner: EdgeScanner
    /// A pattern of near misses must not cost more than half of the library's search.
    private var pixelsLeft: Int
    private var squares: [Square] = []

    /// - Parameter spacing: The pixels from one of the library's lines to the next.
    init(_ bitmap: Bitmap, spacing: Int, scanner: EdgeScanner) {
        (self.bitmap, self.spacing, self.scanner) = (bitmap, spacing, scanner)
        pixelsLeft = bitmap.pixels.count / spacing
    }

    /// Those of `inks` in which the picture may have a code.
    consuming func possibleInks(of inks: [Ink]) -> [Ink] {
        var open = inks
        for row in rows where !open.isEmpty {
            for found in crossings(line: row, isRow: true, 0..<bitmap.width) where open.contains(found.ink) {
                guard pixelsLeft >= 0 else { return inks }
                if completesEvidence(found, in: row) { open.removeAll { $0 == found.ink } }
            }
        }
        return inks.filter { !open.contains($0) }
    }

    /// Whether the crossing belongs to a second square, or to a large one.
    private mutating func completesEvidence(_ found: Crossing, in row: Int) -> Bool {
        let new = (
            x: found.span.middle / Self.unit, y: row, width: found.span.count / Self.unit + 1, ink: found.ink
        )
        let similar = squares.filter {
            $0.ink == new.ink && max($0.width, new.width) <= min($0.width, new.width) * Self.perspectiveMost
        }
        guard !similar.contains(where: { max(abs($0.x - new.x), abs($0.y - new.y)) < new.width / 2 }),
            hasSecondRow(found, near: row), hasColumns(found, through: row)
        else { return false }
        squares.append(new)
        return !similar.isEmpty || new.width * Self.largeShare >= bitmap.width
    }

    /// They are two and three rows apart in turn. With equal steps, a regular pattern of specks could hide a square.
    private var rows: [Int] {
        stride(from: firstLine(of: bitmap.height), to: bitmap.height, by: 5 * spacing).flatMap {
            [$0, $0 + 2 * spacing]
        }
    }

    /// The library centres its lines in the picture.
    private func firstLine(of count: Int) -> Int { ((count - 1) % spacing + 1) / 2 }

    /// The nearest first.
    private func lines(around line: Int, within count: Int, step: Int = 1) -> [Int] {
        (0...2 * count).map { line + ($0.isMultiple(of: 2) ? $0 : -$0 - 1) / 2 * step * spacing }
    }

    private mutating func hasSecondRow(_ found: Crossing, near row: Int) -> Bool {
        let span = found.span
        let (x, width) = (span.middle / Self.unit, span.count / Self.unit + 1)
        let reach = min(max(2, width * 3 / 7 / spacing), Self.rowsFarthest)
        return lines(around: row, within: reach).dropFirst().contains { line in
            crossings(line: line, isRow: true, x - width..<x + width).contains {
                let shift = max(
                    abs($0.span.lowerBound - span.lowerBound), abs($0.span.upperBound - span.upperBound))
                return $0.ink == found.ink && shift <= span.count / 5 + Self.unit
            }
        }
    }

    /// Whether two columns cross the square, so that their middle bars meet that of the row.
    private mutating func hasColumns(_ found: Crossing, through row: Int) -> Bool {
        let span = found.span
        let (x, width) = (span.middle / Self.unit, span.count / Self.unit + 1)
        let (y, reach) = (row * Self.unit + Self.unit / 2, width * Self.stretchMost * 3 / 4)
        let nearest = x - (x - firstLine(of: bitmap.width)) % spacing
        let aside = width * 3 / 14 / spacing + 1
        let step = max(1, aside / (Self.columnsAsideMost + 1))
        let columns = lines(around: nearest, within: min(aside, Self.columnsAsideMost), step: step).count {
            line in
            crossings(line: line, isRow: false, row - reach..<row + reach).contains {
                $0.ink == found.ink && abs($0.span.middle - y) <= $0.span.count * 3 / 14 + Self.unit
                    && $0.span.count * Self.stretchMost >= span.count
            }
        }
        return columns >= 2
    }

    private mutating func crossings(line: Int, isRow: Bool, _ wanted: Range<Int>) -> [Crossing] {
        let (lineCount, length) = isRow ? (bitmap.height, bitmap.width) : (bitmap.width, bitmap.height)
        guard (0..<lineCount).contains(line) else { return [] }
        let (lineStep, step) = isRow ? (bitmap.width, 1) : (1, bitmap.width)
        let part = wanted.clamped(to: 0..<length)
        pixelsLeft -= part.count
        // The library reads every second line backwards, and faint edges depend on the direction.
        let isForward = (line / spacing).isMultiple(of: 2)
        let first = line * lineStep + (isForward ? part.lowerBound : part.upperBound - 1) * step
        let inner = scanner.edges(
            in: bitmap.pixels, first: first, step: isForward ? step : -step, count: part.count)
        // A light square can touch the ends of the line, where the library reports no edge.
        let edges = [0] + inner + [part.count * Self.unit]
        return stride(from: 0, to: edges.count - 5, by: 1).compactMap { index in
            guard Self.hasBarsOfSquare(edges, from: index) else { return nil }
            let (start, end) = (edges[index], edges[index + 5])
            let from = isForward ? part.lowerBound * Self.unit + start : part.upperBound * Self.unit - end
            return (from..<from + end - start, index.isMultiple(of: 2) ? .light : .dark)
        }
    }

    /// Each bar and its neighbour together may be off by half a module. Blur widens one and narrows the other.
    private static func hasBarsOfSquare(_ edges: [Int], from index: Int) -> Bool {
        let whole = edges[index + 5] - edges[index]
        func pair(_ number: Int, has modules: Int) -> Bool {
            abs(7 * (edges[index + number + 2] - edges[index + number]) - modules * whole) <= whole / 2 + 1
        }
        return whole > 0 && pair(0, has: 2) && pair(1, has: 4) && pair(2, has: 4) && pair(3, has: 2)
    }
}

extension Range<Int> {
    fileprivate var middle: Int { (lowerBound + upperBound) / 2 }
}
