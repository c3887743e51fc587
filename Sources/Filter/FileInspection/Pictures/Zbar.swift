import CIconv

/// Finds and decodes QR codes, with libzbar.
struct Zbar {
    private typealias Handle = UnsafeMutableRawPointer

    // From zbar.h.
    private static let (allTypes, qrCode): (Int32, Int32) = (0, 64)
    private static let (enable, binary, densityX, densityY): (Int32, Int32, Int32, Int32) = (
        0, 4, 0x100, 0x101
    )
    /// "Y800": one octet of brightness per pixel.
    private static let greyFormat: UInt = 0x3030_3859
    /// In a larger picture, every second line is enough to find a code that a phone can read.
    private static let densePixelsMost = 250_000

    private let lines: EdgeScanner
    private let createScanner: @convention(c) () -> Handle?
    private let destroyScanner: @convention(c) (Handle) -> Void
    private let configure: @convention(c) (Handle, Int32, Int32, Int32) -> Int32
    private let createImage: @convention(c) () -> Handle?
    private let destroyImage: @convention(c) (Handle) -> Void
    private let setFormat: @convention(c) (Handle, UInt) -> Void
    private let setSize: @convention(c) (Handle, UInt32, UInt32) -> Void
    private let setData: @convention(c) (Handle, UnsafeRawPointer?, UInt, UnsafeRawPointer?) -> Void
    private let scan: @convention(c) (Handle, Handle) -> Int32
    private let firstSymbol: @convention(c) (Handle) -> Handle?
    private let nextSymbol: @convention(c) (Handle) -> Handle?
    private let data: @convention(c) (Handle) -> UnsafePointer<UInt8>?
    private let dataLength: @convention(c) (Handle) -> UInt32

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary("libzbar.so.0")
        lines = try EdgeScanner(library)
        createScanner = try library.function("zbar_image_scanner_create")
        destroyScanner = try library.function("zbar_image_scanner_destroy")
        configure = try library.function("zbar_image_scanner_set_config")
        createImage = try library.function("zbar_image_create")
        destroyImage = try library.function("zbar_image_destroy")
        setFormat = try library.function("zbar_image_set_format")
        setSize = try library.function("zbar_image_set_size")
        setData = try library.function("zbar_image_set_data")
        scan = try library.function("zbar_scan_image")
        firstSymbol = try library.function("zbar_image_first_symbol")
        nextSymbol = try library.function("zbar_symbol_next")
        data = try library.function("zbar_symbol_get_data")
        dataLength = try library.function("zbar_symbol_get_data_length")
        // The library drops a code that names a character set which iconv cannot load, and the sandbox forbids
        // loading. A converter that stays open keeps its module loaded.
        for name in (1...16).map({ "ISO8859-\($0)" }) + ["SJIS", "CP437", "BIG-5"] {
            _ = iconv_open("UTF-8", name)
        }
    }

    /// A light code on a dark ground is read only if there is no dark one.
    func texts(in bitmap: Bitmap) -> [[UInt8]] {
        for ink in possibleInks(in: bitmap) {
            let found = search(ink == .dark ? bitmap : bitmap.inverted)
            if !found.isEmpty { return found }
        }
        return []
    }

    func possibleInks(in bitmap: Bitmap) -> [CornerSearch.Ink] {
        CornerSearch(bitmap, spacing: Self.spacing(in: bitmap), scanner: lines)
            .possibleInks(of: bitmap.hasDarkGround ? [.dark, .light] : [.dark])
    }

    private static func spacing(in bitmap: Bitmap) -> Int { bitmap.pixels.count > densePixelsMost ? 2 : 1 }

    func search(_ bitmap: Bitmap) -> [[UInt8]] {
        guard let scanner = createScanner() else { return [] }
        defer { destroyScanner(scanner) }
        guard let image = createImage() else { return [] }
        defer { destroyImage(image) }
        _ = configure(scanner, Self.allTypes, Self.enable, 0)
        _ = configure(scanner, Self.qrCode, Self.enable, 1)
        // The octets of the code as they are, without a guess at their character set.
        _ = configure(scanner, Self.qrCode, Self.binary, 1)
        for axis in [Self.densityX, Self.densityY] {
            _ = configure(scanner, Self.allTypes, axis, Int32(Self.spacing(in: bitmap)))
        }
        setFormat(image, Self.greyFormat)
        setSize(image, UInt32(bitmap.width), UInt32(bitmap.height))
        bitmap.pixels.withUnsafeBytes { pixels in
            setData(image, pixels.baseAddress, UInt(pixels.count), nil)
            _ = scan(scanner, image)
        }
        var (texts, next) = ([[UInt8]](), firstSymbol(image))
        while let symbol = next {
            texts.append(Array(UnsafeBufferPointer(start: data(symbol), count: Int(dataLength(symbol)))))
            next = nextSymbol(symbol)
        }
        return texts
    }
}
