/// Finds the changes between light and dark in one line of pixels, with the line scanner of libzbar. For one thread.
final class EdgeScanner {
    private typealias Handle = UnsafeMutableRawPointer

    static let unitsPerPixel = 32

    private let scanner: Handle?
    private let destroy: @convention(c) (Handle) -> Void
    private let reset: @convention(c) (Handle) -> Int32
    private let scan: @convention(c) (Handle, Int32) -> Int32
    private let flush: @convention(c) (Handle) -> Int32
    private let lastEdge: @convention(c) (Handle, UInt32, Int32) -> Int32

    init(_ library: SharedLibrary) throws(SharedLibrary.Missing) {
        let create: @convention(c) (Handle?) -> Handle? = try library.function("zbar_scanner_create")
        destroy = try library.function("zbar_scanner_destroy")
        reset = try library.function("zbar_scanner_reset")
        scan = try library.function("zbar_scan_y")
        flush = try library.function("zbar_scanner_flush")
        lastEdge = try library.function("zbar_scanner_get_edge")
        // Without a decoder, it reports each edge.
        scanner = create(nil)
    }

    deinit { if let scanner { destroy(scanner) } }

    /// Where dark bars begin and end, in turn, in `unitsPerPixel`. The library assumes light around the line.
    func edges(in pixels: [UInt8], first: Int, step: Int, count: Int) -> [Int] {
        guard let scanner else { fatalError("no memory for a line scanner") }
        var edges: [Int] = []
        edges.reserveCapacity(count / 4)
        func add() { edges.append(Int(lastEdge(scanner, 0, Int32(Self.unitsPerPixel.trailingZeroBitCount)))) }
        _ = reset(scanner)
        for index in 0..<count where scan(scanner, Int32(pixels[first + index * step])) != 0 { add() }
        for _ in 0..<2 where flush(scanner) != 0 { add() }
        return edges
    }
}
