import CMagic

/// Recognises rarer types of programs and containers, with libmagic. For one thread.
final class Magic {
    private let raw: magic_t

    /// Text in libmagic's description, and the usual extension. Several of these types have no media type.
    private static let types: KeyValuePairs = [
        "MS Windows HtmlHelp": "chm", "Microsoft OneNote": "one", "ACE archive": "ace", "ARJ archive": "arj",
        "ISO 9660": "iso", "UDF filesystem": "iso", "Microsoft Disk Image": "vhd", "Windows imaging": "wim",
        "Windows Registry little-endian": "reg", "Dalvik dex": "dex", "compiled Java class": "class",
        "Mach-O": "mach-o",
    ]

    /// Nil if the system's database cannot be loaded.
    init?() {
        let flags =
            MAGIC_NO_CHECK_COMPRESS | MAGIC_NO_CHECK_TEXT | MAGIC_NO_CHECK_ENCODING | MAGIC_NO_CHECK_CDF
        guard let raw = magic_open(flags) else { return nil }
        self.raw = raw
        guard magic_load(raw, nil) == 0 else { return nil }
    }

    deinit { magic_close(raw) }

    func type(of octets: ArraySlice<UInt8>) -> String? {
        guard let found = octets.withUnsafeBytes({ magic_buffer(raw, $0.baseAddress, $0.count) }) else {
            return nil
        }
        let description = String(cString: found)
        return Self.types.first { description.hasPrefix($0.key) }?.value
    }
}
