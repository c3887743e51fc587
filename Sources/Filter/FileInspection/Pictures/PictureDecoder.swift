import MessageAnalysis

/// Decodes JPEG with libturbojpeg, WebP with libwebp, and PNG, GIF and BMP with libstb.
struct PictureDecoder {
    private typealias Handle = UnsafeMutableRawPointer
    private typealias Octets = UnsafePointer<UInt8>
    private typealias Pixels = UnsafeMutablePointer<UInt8>
    private typealias Number = UnsafeMutablePointer<Int32>

    // From turbojpeg.h: TJPF_GRAY, TJPF_CMYK, TJFLAG_FASTDCT with TJFLAG_LIMITSCANS, and TJCS_CMYK with TJCS_YCCK.
    private static let (greyFormat, inkFormat, flags): (Int32, Int32, Int32) = (6, 11, 2048 | 32768)
    private static let inkSpaces: ClosedRange<Int32> = 3...4

    private let stbInfo: @convention(c) (Octets, Int32, Number, Number, Number) -> Int32
    private let stbLoad: @convention(c) (Octets, Int32, Number, Number, Number, Int32) -> Pixels?
    private let stbFree: @convention(c) (Pixels) -> Void
    private let jpegCreate: @convention(c) () -> Handle?
    private let jpegDestroy: @convention(c) (Handle) -> Int32
    private let jpegInfo: @convention(c) (Handle, Octets, UInt, Number, Number, Number, Number) -> Int32
    private let jpegLoad:
        @convention(c) (Handle, Octets, UInt, Pixels, Int32, Int32, Int32, Int32, Int32) -> Int32
    private let webpInfo: @convention(c) (Octets, Int, Number, Number) -> Int32
    private let webpLoad: @convention(c) (Octets, Int, Number, Number) -> Pixels?
    private let webpFree: @convention(c) (Pixels) -> Void

    init() throws(SharedLibrary.Missing) {
        let stb = try SharedLibrary("libstb.so.0")
        stbInfo = try stb.function("stbi_info_from_memory")
        stbLoad = try stb.function("stbi_load_from_memory")
        stbFree = try stb.function("stbi_image_free")
        let jpeg = try SharedLibrary("libturbojpeg.so.0")
        jpegCreate = try jpeg.function("tjInitDecompress")
        jpegDestroy = try jpeg.function("tjDestroy")
        jpegInfo = try jpeg.function("tjDecompressHeader3")
        jpegLoad = try jpeg.function("tjDecompress2")
        let webp = try SharedLibrary("libwebp.so.7")
        webpInfo = try webp.function("WebPGetInfo")
        webpLoad = try webp.function("WebPDecodeRGBA")
        webpFree = try webp.function("WebPFree")
    }

    /// From the header alone. Nil if the file is not a picture.
    func size(of file: [UInt8]) -> (width: Int, height: Int)? {
        var (width, height, first, second): (Int32, Int32, Int32, Int32) = (0, 0, 0, 0)
        switch FileFormat(leading: file) {
        case .png, .gif, .bmp: _ = stbInfo(file, Int32(file.count), &width, &height, &first)
        case .webp: _ = webpInfo(file, file.count, &width, &height)
        case .jpeg:
            guard let handle = jpegCreate() else { return nil }
            _ = jpegInfo(handle, file, UInt(file.count), &width, &height, &first, &second)
            _ = jpegDestroy(handle)
        default: break
        }
        return width > 0 && height != 0 ? (Int(width), abs(Int(height))) : nil
    }

    /// A JPEG can be decoded at a half, a quarter or an eighth of its size, which takes much less time.
    func bitmap(ofJPEG file: [UInt8], width: Int, height: Int) -> Bitmap? {
        guard let handle = jpegCreate() else { return nil }
        defer { _ = jpegDestroy(handle) }
        var (columns, rows, sampling, space): (Int32, Int32, Int32, Int32) = (0, 0, 0, 0)
        _ = jpegInfo(handle, file, UInt(file.count), &columns, &rows, &sampling, &space)
        // The library cannot convert printing inks to grey.
        let isInk = Self.inkSpaces.contains(space)
        var samples = Bitmap(width: width * (isInk ? 4 : 1), height: height)
        let status = jpegLoad(
            handle, file, UInt(file.count), &samples.pixels, Int32(width), Int32(samples.width),
            Int32(height), isInk ? Self.inkFormat : Self.greyFormat, Self.flags)
        // A mere warning also gives an error status, but then the picture is there.
        guard status == 0 || samples.pixels.contains(where: { $0 != 0xFF }) else { return nil }
        guard isInk else { return samples }
        // Magenta and black give the shade. In these files, 0 means full ink.
        return Bitmap(width: width, height: height) { x, y in
            let pixel = (y * width + x) * 4
            return min(samples.pixels[pixel + 1], samples.pixels[pixel + 3])
        }
    }

    /// Transparent pixels become white. Of an animation, this is the first frame.
    func bitmap(of file: [UInt8]) -> Bitmap? {
        var (width, height, channels): (Int32, Int32, Int32) = (0, 0, 0)
        let isWebP = FileFormat(leading: file) == .webp
        let frame = isWebP ? Self.firstFrame(ofWebP: file) : []
        let loaded =
            isWebP
            ? webpLoad(frame, frame.count, &width, &height)
            : stbLoad(file, Int32(file.count), &width, &height, &channels, 2)
        guard let pixels = loaded else { return nil }
        defer { isWebP ? webpFree(pixels) : stbFree(pixels) }
        // Grey and opacity, or red, green, blue and opacity.
        var bitmap = Bitmap(width: Int(width), height: Int(height))
        if isWebP {
            Self.blend(pixels, size: 4, shade: 1, into: &bitmap.pixels)
        } else {
            Self.blend(pixels, size: 2, shade: 0, into: &bitmap.pixels)
        }
        return bitmap
    }

    /// With constant arguments and without overflow checks, the compiler can vectorise the loop.
    @inline(__always)
    private static func blend(_ pixels: Pixels, size: Int, shade: Int, into greys: inout [UInt8]) {
        greys.withUnsafeMutableBufferPointer { buffer in
            let greys = buffer
            var index = 0
            while index < greys.count {
                let pixel = pixels + index &* size
                greys[index] = ~UInt8(
                    truncatingIfNeeded: UInt16(~pixel[shade]) &* UInt16(pixel[size - 1]) / 255)
                index &+= 1
            }
        }
    }

    /// libwebp does not decode an animation, but it decodes the chunks inside one frame. A still picture stays as it is.
    private static func firstFrame(ofWebP file: [UInt8]) -> [UInt8] {
        let (chunkHeader, frameHeader) = (8, 16)
        var offset = 12
        while offset < file.count {
            let length = file.number(at: offset + 4)
            if file.has("ANMF", at: offset) {
                return Array(file.slice(offset + chunkHeader + frameHeader, max(0, length - frameHeader)))
            }
            offset += chunkHeader + length + length % 2
        }
        return file
    }
}
