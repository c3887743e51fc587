import Glibc
import MailValues
import Testing

@testable import FileInspection

@Suite("The quick search for the corners of a QR code")
struct CornerSearchTests {
    private let zbar: Zbar
    /// One pixel for each module.
    private let code: Bitmap

    init() throws {
        zbar = try Zbar()
        code = try #require(try PictureDecoder().bitmap(of: try sample("qr-tiny.png")))
    }

    /// The code turned, stretched, pale and noisy.
    private func distorted(seed: UInt64, side: Int) -> Bitmap {
        var random = SplitMix(seed: seed)
        let angle = Bool.random(using: &random) ? 0 : Double.random(in: 0..<2 * .pi, using: &random)
        let wide = Double.random(in: 1.5...Double(side) / 36, using: &random)
        let high = wide * [1, 1, 0.7, 0.5][Int(seed % 4)]
        let (dark, noise) = (
            UInt64.random(in: 0...180, using: &random), UInt64.random(in: 1...20, using: &random)
        )
        let middle = Double(side / 2) + Double.random(in: -3...3, using: &random)
        return Bitmap(width: side, height: side) { x, y in
            let (right, down) = (Double(x) - middle, Double(y) - middle)
            let column = Int(floor((right * cos(angle) + down * sin(angle)) / wide)) + code.width / 2
            let row = Int(floor((down * cos(angle) - right * sin(angle)) / high)) + code.height / 2
            let isInside = min(column, row) >= 0 && column < code.width && row < code.height
            let isDark = isInside && code.pixels[row * code.width + column] < 0x80
            return UInt8((isDark ? dark : 230) + random.next() % noise)
        }
    }

    @Test(
        "passes each distorted code that libzbar can read, dark or light", arguments: [(160, 120), (510, 12)])
    func missesNothing(side: Int, count: Int) {
        var readable = 0
        for seed in 0..<UInt64(count) {
            let picture = distorted(seed: seed, side: side)
            guard !zbar.search(picture).isEmpty else { continue }
            readable += 1
            #expect(zbar.possibleInks(in: picture).contains(.dark), "seed \(seed)")
            #expect(zbar.possibleInks(in: picture.inverted).contains(.light), "seed \(seed)")
        }
        #expect(readable >= count / 4)
    }

    @Test("finds a code with specks in every third row", arguments: [3, 4, 6], 0..<3)
    func specks(module: Int, firstRow: Int) {
        let clean = code.enlarged(times: module)
        let picture = Bitmap(width: clean.width, height: clean.height) { x, y in
            y % 3 == firstRow && x % module == 0 ? 0xFF : clean.pixels[y * clean.width + x]
        }
        #expect(zbar.possibleInks(in: picture).contains(.dark))
    }

    @Test("rules out empty pictures and a chessboard")
    func rulesOut() {
        let board = Bitmap(width: 200, height: 200) { ($0 / 5 + $1 / 5).isMultiple(of: 2) ? 0 : 0xFF }
        for picture in [board, Bitmap(width: 200, height: 100), Bitmap(width: 1, height: 1)] {
            #expect(zbar.possibleInks(in: picture).isEmpty)
        }
    }

    @Test(
        "needs two small squares, or one large one",
        arguments: [(3, 1, false), (3, 2, true), (6, 1, true)])
    func squares(module: Int, count: Int, mayHoldCode: Bool) {
        let picture = Bitmap(width: 400, height: 100) { x, y in
            let ring = max(abs(x % 100 / module - 8), abs(y / module - 8))
            return x / 100 < count && ring <= 3 && ring != 2 ? 0 : 0xFF
        }
        #expect(zbar.possibleInks(in: picture) == (mayHoldCode ? [.dark] : []))
    }

    @Test("reads a light code that touches the border of the picture")
    func lightAtBorder() throws {
        let first = try #require(code.pixels.firstIndex { $0 < 0x80 })
        let (margin, module) = (first % code.width, 5)
        let side = (code.width - 2 * margin) * module
        let picture = Bitmap(width: side, height: side) {
            ~code.pixels[first + $1 / module * code.width + $0 / module]
        }
        #expect(zbar.texts(in: picture).count == 1)
    }

    @Test("leaves a picture with too many near misses to libzbar")
    func nearMisses() {
        let bars: [UInt8] = [0, 0xFF, 0, 0, 0, 0xFF, 0, 0xFF, 0xFF]
        let stripes = Bitmap(width: 200, height: 200) { x, _ in bars[x / 3 % bars.count] }
        #expect(zbar.possibleInks(in: stripes) == [.dark, .light] && zbar.texts(in: stripes).isEmpty)
    }
}
