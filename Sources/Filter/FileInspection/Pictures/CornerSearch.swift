/// Rules out pictures without a QR code, in a fraction of the time that libzbar needs for them.
///
/// Three corners of a code have a square, which a line crosses as dark and light bars of 1, 1, 3, 1 and 1 modules.
/// libzbar needs three rows and three columns through each square. This search reads two in five of the library's rows,
/// with the library's own edges, and is content with two rows and two columns through one square.
struct CornerSearch {
    /// From the start of the first bar to the end of the last, in `unit`s.
    private typealias Crossing = Range<Int>

    private static let unit = EdgeScanner.unitsPerPixel
    /// A second row must cross the square within this many rows of the first.
    private static let rowsFarthest = 4
    /// A square can be this many times as high as it is wide, or the reverse.
    private static let stretchMost = 4

    private let bitmap: Bitmap
    private let spacing: Int
    private let scanner: EdgeScanner
    /// A pattern of near misses must not cost more than half of the library's search.
    private var pixelsLeft: Int

    /// - Parameter spacing: The pixels from one of the library's lines to the next.
    init(_ bitmap: Bitmap, spacing: Int, scanner: EdgeScanner) {
        (self.bitmap, self.spacing, self.scanner) = (bitmap, spacing, scanner)
        pixelsLeft = bitmap.pixels.count / spacing
    }

    consuming func mayFindCode() -> Bool {
        for row in rows {
            for found in crossings(line: row, isRow: true, 0..<bitmap.width) {
                if pixelsLeft < 0 || hasSecondRow(found, near: row) && hasColumns(found, through: row) {
                    return true
                }
            }
        }
        return false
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
    private func lines(around line: Int, within count: Int) -> [Int] {
        (0...2 * count).map { line + ($0.isMultiple(of: 2) ? $0 : -$0 - 1) / 2 * spacing }
    }

    private mutating func hasSecondRow(_ found: Crossing, near row: Int) -> Bool {
        let (x, width) = (found.middle / Self.unit, found.count / Self.unit + 1)
        let reach = min(max(2, width * 3 / 7 / spacing), Self.rowsFarthest)
        return lines(around: row, within: reach).dropFirst().contains { line in
            crossings(line: line, isRow: true, x - width..<x + width).contains {
                let shift = max(abs($0.lowerBound - found.lowerBound), abs($0.upperBound - found.upperBound))
                return shift <= found.count / 5 + Self.unit
            }
        }
    }

    /// Whether two columns cross the square, so that their middle bars meet that of the row.
    private mutating func hasColumns(_ found: Crossing, through row: Int) -> Bool {
        let (x, width) = (found.middle / Self.unit, found.count / Self.unit + 1)
        let (y, reach) = (row * Self.unit + Self.unit / 2, width * Self.stretchMost * 3 / 4)
        let nearest = x - (x - firstLine(of: bitmap.width)) % spacing
        let columns = lines(around: nearest, within: width * 3 / 14 / spacing + 1).count { line in
            crossings(line: line, isRow: false, row - reach..<row + reach).contains {
                abs($0.middle - y) <= $0.count * 3 / 14 + Self.unit
                    && $0.count * Self.stretchMost >= found.count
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
        let edges = scanner.edges(
            in: bitmap.pixels, first: first, step: isForward ? step : -step, count: part.count)
        return stride(from: 0, to: edges.count - 5, by: 2).compactMap { index in
            guard Self.hasBarsOfSquare(edges, from: index) else { return nil }
            let (start, end) = (edges[index], edges[index + 5])
            let from = isForward ? part.lowerBound * Self.unit + start : part.upperBound * Self.unit - end
            return from..<from + end - start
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
