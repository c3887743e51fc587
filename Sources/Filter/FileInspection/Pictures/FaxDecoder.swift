import Glibc

/// Decodes the fax coding that PDFs use for black and white pictures (ITU-T T.4 and T.6), with libtiff.
struct FaxDecoder {
    private typealias Handle = UnsafeMutableRawPointer
    private typealias Transfer = @convention(c) (Handle, Handle, Int) -> Int
    private typealias Seek = @convention(c) (Handle, UInt64, Int32) -> UInt64
    private typealias Close = @convention(c) (Handle) -> Int32
    private typealias Size = @convention(c) (Handle) -> UInt64

    /// A file in memory, for libtiff's callbacks.
    private final class File {
        let octets: [UInt8]
        var offset = 0

        init(_ octets: [UInt8]) { self.octets = octets }

        static func of(_ handle: Handle) -> File { Unmanaged<File>.fromOpaque(handle).takeUnretainedValue() }
    }

    private let open:
        @convention(c) (
            UnsafePointer<CChar>, UnsafePointer<CChar>, Handle, Transfer, Transfer, Seek, Close, Size,
            Handle?, Handle?
        ) -> Handle?
    private let readStrip: @convention(c) (Handle, UInt32, Handle, Int) -> Int
    private let close: @convention(c) (Handle) -> Void

    init() throws(SharedLibrary.Missing) {
        let library = try SharedLibrary("libtiff.so.6")
        open = try library.function("TIFFClientOpen")
        readStrip = try library.function("TIFFReadEncodedStrip")
        close = try library.function("TIFFClose")
    }

    /// Rows of bits, where 1 is black.
    ///
    /// - Parameter scheme: `K` of ISO 32000 §7.4.6: negative for T.6, 0 for T.4, and positive for its two dimensions.
    func rows(of coded: [UInt8], width: Int, height: Int, scheme: Double) -> [UInt8]? {
        let file = File(Self.tiff(coded, width: width, height: height, scheme: scheme))
        defer { withExtendedLifetime(file) {} }
        let read: Transfer = { handle, buffer, count in
            let file = File.of(handle)
            let piece = file.octets.slice(file.offset, max(0, count))
            UnsafeMutableRawBufferPointer(start: buffer, count: piece.count).copyBytes(from: piece)
            file.offset += piece.count
            return piece.count
        }
        let seek: Seek = { handle, offset, origin in
            let file = File.of(handle)
            let base = origin == SEEK_SET ? 0 : origin == SEEK_CUR ? file.offset : file.octets.count
            file.offset = base + Int(UInt32(clamping: offset))
            return UInt64(file.offset)
        }
        let size: Size = { UInt64(File.of($0).octets.count) }
        let handle = Unmanaged.passUnretained(file).toOpaque()
        guard let tiff = open("", "rm", handle, read, { _, _, _ in -1 }, seek, { _ in 0 }, size, nil, nil)
        else {
            return nil
        }
        defer { close(tiff) }
        let count = (width + 7) / 8 * height
        var rows = [UInt8](repeating: 0, count: count)
        return readStrip(tiff, 0, &rows, count) > 0 ? rows : nil
    }

    /// A TIFF 6.0 file with one strip. Each field is a tag and one number.
    private static func tiff(_ coded: [UInt8], width: Int, height: Int, scheme: Double) -> [UInt8] {
        let fields: [(tag: Int, value: Int)] = [
            (256, width), (257, height), (258, 1), (259, scheme < 0 ? 4 : 3), (262, 0), (273, 8),
            (278, height),
            (279, coded.count), (scheme < 0 ? 293 : 292, scheme > 0 ? 1 : 0),
        ]
        var octets: [UInt8] = [0x49, 0x49, 42, 0]
        octets += [UInt8](number: 8 + coded.count)
        octets += coded
        octets += [UInt8(fields.count), 0]
        for field in fields {
            for number in [field.tag | 4 << 16, 1, field.value] { octets += [UInt8](number: number) }
        }
        return octets + [UInt8](number: 0)
    }
}
