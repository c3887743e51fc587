/// A picture in a PDF (ISO 32000 §8.9). One inside a content stream has abbreviated keys.
struct PDFImage {
    let width: Int
    let height: Int
    private let object: PDFDocument.Object
    private let document: PDFDocument

    /// Nil if the picture cannot hold a QR code.
    init?(_ object: PDFDocument.Object, in document: PDFDocument) {
        (self.object, self.document) = (object, document)
        width = document.resolved(object.value["Width"] ?? object.value["W"])?.count ?? 0
        height = document.resolved(object.value["Height"] ?? object.value["H"])?.count ?? 0
        guard CodeReader.mayHoldCode(width: width, height: height) else { return nil }
    }

    var isJPEG: Bool { value("Filter", "F")?.elements.last?.name?.hasPrefix("DCT") == true }

    var file: [UInt8]? { document.content(of: object, limit: FileLimits.pictureOctetsLargest) }

    /// Nil for an encoding that is not supported, such as JBIG2. The caller limits the size.
    func bitmap(fax: FaxDecoder) -> Bitmap? {
        guard let filter = value("Filter", "F")?.elements.last?.name, filter.hasPrefix("CC") else {
            return sampled
        }
        let parameters = document.resolved(value("DecodeParms", "DP")?.elements.last)
        guard let coded = file,
            let rows = fax.rows(
                of: coded, width: width, height: height, scheme: parameters?["K"]?.number ?? 0)
        else { return nil }
        let (shades, black) = (shades(bits: 1, isInk: false), parameters?["BlackIs1"]?.word == "true" ? 0 : 1)
        let row = (width + 7) / 8
        return Bitmap(width: width, height: height) { x, y in
            let bit = Int(rows[y * row + x / 8]) >> (7 - x % 8)
            return shades[bit & 1 ^ black]
        }
    }

    private var sampled: Bitmap? {
        let bits = value("BitsPerComponent", "BPC")?.count ?? 1
        guard [1, 2, 4, 8, 16].contains(bits),
            var samples = document.content(of: object, limit: (width * bits / 2 + 2) * height)
        else { return nil }
        let isPredicted =
            value("DecodeParms", "DP")?.elements.contains {
                document.resolved($0)?["Predictor"]?.count ?? 0 >= 10
            }
            == true
        func rowOctets(_ components: Int) -> Int { (width * components * bits + 7) / 8 }
        // The size shows the number of components more simply than the many forms of a colour space.
        guard
            let components = [4, 3, 1].first(where: {
                (rowOctets($0) + (isPredicted ? 1 : 0)) * height <= samples.count
            })
        else { return nil }
        let row = rowOctets(components)
        if isPredicted {
            samples = PDFFilters.unpredicted(
                samples, rowOctets: row, pixelOctets: max(1, components * bits / 8))
        }
        let (shades, depth) = (shades(bits: min(bits, 8), isInk: components == 4), min(bits, 8))
        // Green stands for red, green and blue, and black for the four inks.
        let (step, first) = (components * bits, (components == 4 ? 3 : components / 2) * bits)
        if depth == 8 {
            return Bitmap(width: width, height: height) {
                [samples, step = step / 8, first = first / 8] x, y in
                shades[Int(samples[y &* row &+ x &* step &+ first])]
            }
        }
        return Bitmap(width: width, height: height) { x, y in
            let bit = x * step + first
            return shades[Int(samples[y * row + bit / 8]) >> (8 - depth - bit % 8) & (shades.count - 1)]
        }
    }

    private func value(_ key: String, _ abbreviation: String) -> PDFValue? {
        document.resolved(object.value[key] ?? object.value[abbreviation])
    }

    /// The brightness of each value of a sample.
    private func shades(bits: Int, isInk: Bool) -> [UInt8] {
        let highest = 1 << bits - 1
        let space = value("ColorSpace", "CS")?.elements ?? []
        guard space.count == 4, space[0].name == "Indexed" || space[0].name == "I" else {
            let isInverted = isInk != (value("Decode", "D")?.elements.first?.number == 1)
            return (0...highest).map { UInt8((isInverted ? highest - $0 : $0) * 255 / highest) }
        }
        let table = document.object(space[3]).flatMap { document.content(of: $0, limit: 1024) }
        let palette = table ?? document.resolved(space[3])?.octets ?? []
        let size = document.resolved(space[1])?.name?.hasSuffix("Gray") == true ? 1 : 3
        return (0...highest).map { UInt8(palette.number(at: $0 * size + size / 2, octets: 1)) }
    }
}
