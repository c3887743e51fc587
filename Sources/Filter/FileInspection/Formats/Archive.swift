import CArchive
import Glibc

/// Reads an archive or a compressed file from memory, with libarchive.
struct Archive: ~Copyable {
    enum Step {
        case member(name: String?, sizeOctets: Int, isEncrypted: Bool)
        case folder, end, failed
    }

    private static let pieceOctets = 64 * 1024
    private let raw: OpaquePointer

    /// Calls `body` if libarchive can open the octets.
    static func open(_ octets: [UInt8], _ body: (borrowing Archive) -> Void) {
        guard let raw = archive_read_new() else { return }
        let archive = Archive(raw: raw)
        // Not `_all`: that includes formats which match plain text, and filters which start programs.
        for enable in [
            archive_read_support_filter_gzip, archive_read_support_filter_bzip2,
            archive_read_support_filter_xz,
            archive_read_support_filter_zstd, archive_read_support_filter_lzip,
            archive_read_support_filter_compress, archive_read_support_filter_uu,
            archive_read_support_format_zip, archive_read_support_format_7zip,
            archive_read_support_format_rar,
            archive_read_support_format_rar5, archive_read_support_format_cab,
            archive_read_support_format_lha,
            archive_read_support_format_iso9660, archive_read_support_format_tar,
            archive_read_support_format_cpio,
            archive_read_support_format_raw,
        ] { _ = enable(raw) }
        octets.withUnsafeBytes {
            if archive_read_open_memory(raw, $0.baseAddress, $0.count) == ARCHIVE_OK { body(archive) }
        }
    }

    deinit { archive_read_free(raw) }

    // These are known after the first `next`.
    var isSingleFile: Bool { format == ARCHIVE_FORMAT_RAW }
    var isCompressed: Bool { archive_filter_count(raw) > 1 }
    var isDiskImage: Bool { format == ARCHIVE_FORMAT_ISO9660 }
    /// To reach the content of a member, all earlier members may have to be unpacked.
    var isSolid: Bool { !isSingleFile && (format != ARCHIVE_FORMAT_ZIP || isCompressed) }
    /// The names can be listed without unpacking any member.
    var hasDirectory: Bool {
        !isCompressed && (format == ARCHIVE_FORMAT_ZIP || format == ARCHIVE_FORMAT_7ZIP)
    }

    /// The RAR 5 reader reports encryption only in its error text.
    var failedForEncryption: Bool {
        archive_read_has_encrypted_entries(raw) > 0
            || archive_error_string(raw).map { String(cString: $0).contains("ncrypt") } == true
    }

    private var format: Int32 { archive_format(raw) & ARCHIVE_FORMAT_BASE_MASK }

    func next() -> Step {
        var entry: OpaquePointer?
        let result = archive_read_next_header(raw, &entry)
        guard result == ARCHIVE_OK || result == ARCHIVE_WARN else {
            return result == ARCHIVE_EOF ? .end : .failed
        }
        let size = Int(UInt32(clamping: archive_entry_size(entry)))
        if archive_entry_filetype(entry) == S_IFDIR, size == 0 { return .folder }
        let name = archive_entry_pathname(entry) ?? archive_entry_pathname_utf8(entry)
        return .member(
            name: name.map { String(cString: $0) }, sizeOctets: size,
            isEncrypted: archive_entry_is_encrypted(entry) != 0)
    }

    /// Reads on in the current member until `content` has `limit` octets or the member ends. False after an error.
    func read(into content: inout [UInt8], limit: Int) -> Bool {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.pieceOctets) { piece in
            while content.count < limit {
                let count = archive_read_data(raw, piece.baseAddress, min(piece.count, limit - content.count))
                guard count > 0 else { return count == 0 }
                content += UnsafeBufferPointer(rebasing: piece[..<count])
            }
            return true
        }
    }
}
