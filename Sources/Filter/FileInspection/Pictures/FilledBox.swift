/// A rectangle that a drawing fills. A QR code can be drawn as hundreds of them, on a grid of its modules.
struct FilledBox {
    static let countMost = 40_000
    /// Even the smallest code has this many single modules.
    private static let squaresLeast = 12
    /// The largest code has 177 modules on each side.
    private static let modulesMost = 190.0
    private static let pixelsPerModule = 3.0
    private static let sidePixelsMost = 1500.0

    var isDark = true
    private var left: Double
    private var right: Double
    private var bottom: Double
    private var top: Double

    private var width: Double { right - left }
    private var height: Double { top - bottom }

    init(at point: (x: Double, y: Double)) {
        (left, right, bottom, top) = (point.x, point.x, point.y, point.y)
    }

    mutating func include(_ point: (x: Double, y: Double)) {
        (left, right) = (min(left, point.x), max(right, point.x))
        (bottom, top) = (min(bottom, point.y), max(top, point.y))
    }

    /// A horizontal line becomes one unit high.
    var thickened: FilledBox {
        var box = self
        if height == 0 { (box.bottom, box.top) = (bottom - 0.5, top + 0.5) }
        return box
    }

    /// The sides of the two most frequent dark squares. The corners of a table's borders may be one of them.
    static func moduleSizes(of boxes: [FilledBox]) -> [Double] {
        var counts: [Int: Int] = [:]
        for box in boxes
        where box.isDark && (0.1...50).contains(box.width) && abs(box.width - box.height) < box.width / 8 {
            counts[Int((box.width * 20).rounded()), default: 0] += 1
        }
        return counts.filter { $0.value >= squaresLeast }.sorted { ($0.value, $0.key) > ($1.value, $1.key) }
            .prefix(2).map { Double($0.key) / 20 }
    }

    /// Paints the region of the boxes that are one module high or wide. Nil if it is too large for a code.
    static func bitmap(of boxes: [FilledBox], module: Double) -> Bitmap? {
        let fitting = boxes.filter {
            min($0.width, $0.height) > module * 0.7 && max($0.width, $0.height) < module * modulesMost
        }
        let thin = fitting.filter { $0.isDark && min($0.width, $0.height) < module * 1.3 }
        guard var region = thin.first else { return nil }
        for box in thin {
            region.include((box.left - 4 * module, box.bottom - 4 * module))
            region.include((box.right + 4 * module, box.top + 4 * module))
        }
        let scale = pixelsPerModule / module
        guard region.width * scale <= sidePixelsMost, region.height * scale <= sidePixelsMost,
            min(region.width, region.height) * scale >= 1
        else { return nil }
        var bitmap = Bitmap(width: Int(region.width * scale), height: Int(region.height * scale))
        func pixels(_ low: Double, _ high: Double, of count: Int) -> Range<Int> {
            func clamped(_ value: Double) -> Int {
                Int(min(Double(count), max(0, (value * scale).rounded())))
            }
            return clamped(low)..<max(clamped(low), clamped(high))
        }
        // Boxes may cover each other any number of times.
        var room = 8 * bitmap.pixels.count
        for box in fitting where room > 0 {
            let columns = pixels(box.left - region.left, box.right - region.left, of: bitmap.width)
            for row in pixels(region.top - box.top, region.top - box.bottom, of: bitmap.height) {
                for column in columns { bitmap.pixels[row * bitmap.width + column] = box.isDark ? 0 : 0xFF }
                room -= columns.count + 1
            }
        }
        return bitmap
    }
}
