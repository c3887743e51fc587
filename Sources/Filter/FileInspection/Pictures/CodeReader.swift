import Glibc
import MessageAnalysis

/// Reads the QR codes in the pictures of one attachment, within its share of the limits on pixels and time.
final class CodeReader {
    /// For one thread.
    struct Libraries {
        let zbar: Zbar
        let decoder: PictureDecoder
        let fax: FaxDecoder

        init() throws(SharedLibrary.Missing) {
            (zbar, decoder, fax) = (try Zbar(), try PictureDecoder(), try FaxDecoder())
        }
    }

    /// The smallest code has 21 modules on each side.
    private static let sideLeast = 21
    /// Below this, only a picture that is nothing but the code can hold one. Its modules may be single pixels.
    private static let sideSmall = 100
    private static let stretchMost = 8
    /// A larger picture is reduced. This is an A4 page at 150 pixels per inch.
    private static let scannedPixelsMost = 2_200_000

    /// A picture was left out for a limit, or could not be decoded.
    private(set) var hasLeftOut = false
    let libraries: Libraries
    private let pixelsLargest: Int
    private var pixelsLeft: Int
    private var picturesLeft: Int
    private let end: Duration

    /// - Parameter shares: the number of attachments that share the limits.
    init(_ libraries: Libraries, shares: Int) {
        self.libraries = libraries
        pixelsLargest = FileLimits.pixelsLargest / shares
        pixelsLeft = FileLimits.pixelsMost / shares
        picturesLeft = FileLimits.innerPicturesMost / shares + 1
        end = Self.processorTime + FileLimits.pictureTimeMost / shares
    }

    static func mayHoldCode(width: Int, height: Int) -> Bool {
        let (short, long) = (min(width, height), max(width, height))
        return short >= sideLeast && long <= short * (short < sideSmall ? 1 : stretchMost) + 2
    }

    /// Square pictures first, and of those the small ones.
    static func likeliestFirst<Item>(_ items: [Item], size: (Item) -> (width: Int, height: Int)) -> [Item] {
        items.map { item -> (rank: (Int, Int), item: Item) in
            let (width, height) = size(item)
            return ((abs(width - height) <= 2 ? 0 : 1, max(width, height)), item)
        }.sorted { $0.rank < $1.rank }.map(\.item)
    }

    /// False means that the caller leaves a picture out.
    func hasRoom() -> Bool {
        guard pixelsLeft > 0, picturesLeft > 0, Self.processorTime < end else {
            hasLeftOut = true
            return false
        }
        return true
    }

    func texts(inFile file: [UInt8]) -> [[UInt8]] {
        let decoder = libraries.decoder
        guard let (width, height) = decoder.size(of: file) else { return texts(pixels: 0) { nil } }
        guard Self.mayHoldCode(width: width, height: height) else { return [] }
        guard FileFormat(leading: file) == .jpeg else {
            return texts(pixels: width * height) { decoder.bitmap(of: file) }
        }
        let factor = [1, 2, 4].first { width * height / ($0 * $0) <= Self.scannedPixelsMost } ?? 8
        // The whole file is still read, but that costs about a quarter of decoding it in full.
        return texts(pixels: width * height / min(4, factor * factor)) {
            decoder.bitmap(
                ofJPEG: file, width: (width + factor - 1) / factor, height: (height + factor - 1) / factor)
        }
    }

    /// A drawing may be mirrored by the page that places it.
    func texts(inBoxes boxes: [FilledBox]) -> [[UInt8]] {
        FilledBox.moduleSizes(of: boxes).flatMap { module -> [[UInt8]] in
            guard hasRoom(), let bitmap = FilledBox.bitmap(of: boxes, module: module) else { return [] }
            let found = texts(pixels: bitmap.pixels.count) { bitmap }
            return found.isEmpty ? texts(pixels: bitmap.pixels.count) { bitmap.upsideDown } : found
        }
    }

    /// `decode` runs only if a picture of this size is within the limits.
    func texts(pixels: Int, decode: () -> Bitmap?) -> [[UInt8]] {
        guard hasRoom(), pixels <= pixelsLargest else { return leaveOut() }
        (pixelsLeft, picturesLeft) = (pixelsLeft - pixels, picturesLeft - 1)
        guard let bitmap = decode(), !bitmap.pixels.isEmpty else { return leaveOut() }
        return libraries.zbar.texts(in: Self.fitted(bitmap))
    }

    private func leaveOut() -> [[UInt8]] {
        hasLeftOut = true
        return []
    }

    private static func fitted(_ bitmap: Bitmap) -> Bitmap {
        if max(bitmap.width, bitmap.height) < sideSmall { return bitmap.enlarged(times: 3) }
        let factor = (1...).first { bitmap.pixels.count / ($0 * $0) <= scannedPixelsMost } ?? 1
        return factor == 1 ? bitmap : bitmap.reduced(times: factor)
    }

    /// Unlike the time of day, it does not depend on how busy the machine is.
    private static var processorTime: Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
