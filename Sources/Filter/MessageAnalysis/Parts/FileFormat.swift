/// The format of a file, as its first octets show it.
package enum FileFormat: String, Sendable, CaseIterable {
    case png, jpeg, gif, webp, tiff, bmp, pdf, rtf, html, svg
    /// Also Office documents since 2007, OpenDocument and Java archives.
    case zip
    case rar, gzip, bzip2, xz, zstd, tar, cab
    case sevenZip = "7z"
    /// Microsoft's compound file: older Office documents and installers.
    case ole
    /// Outlook's winmail.dat.
    case tnef
    case exe, elf, lnk
    case machO = "mach-o"

    /// How many octets `init(leading:)` reads.
    package static let leadingOctets = 1024

    package init?(leading octets: [UInt8]) {
        let head = (0..<8).reduce(UInt64(0)) { $0 << 8 | UInt64(octets.at($1)) }
        if let found = Self.signatures.first(where: { head >> (64 - 8 * $0.length) == $0.value }) {
            self = found.format
        } else if head >> 48 == 0x4D5A, octets.count > 3,
            octets[3] <= 1 || octets.count >= 64 && octets[63] == 0
        {
            self = .exe  // Text can start with "MZ" too. These octets are the high ends of small numbers.
        } else if octets.begins("riff"), octets.has("webp", at: 8) {
            self = .webp
        } else if head >> 48 == 0x424D, head & 0xFFFF == 0, octets.count > 26 {
            self = .bmp
        } else if octets.has("ustar\0", at: 257) || octets.has("ustar  \0", at: 257) {
            self = .tar
        } else {
            let text = octets.prefix(Self.leadingOctets).drop { $0.isSpace || $0 >= 0x80 }
            guard text.first == 0x3C else { return nil }
            if text.mentions("<html") || text.begins("<!doctype html") || text.begins("<script")
                || text.begins("<body")
            {
                self = .html
            } else if text.mentions("<svg") {
                self = .svg
            } else {
                return nil
            }
        }
    }

    /// The width and height of a picture, if its first octets give them.
    func pixels(leading octets: [UInt8]) -> (width: Int, height: Int)? {
        func number(_ offsets: Int...) -> Int { offsets.reduce(0) { $0 << 8 | Int(octets.at($1)) } }
        switch self {
        case .png: return (number(16, 17, 18, 19), number(20, 21, 22, 23))
        case .gif: return (number(7, 6), number(9, 8))
        case .jpeg:
            var marker = 2
            while marker + 9 <= octets.count, octets[marker] == 0xFF {
                if (0xC0...0xC2).contains(octets[marker + 1]) {
                    return (number(marker + 7, marker + 8), number(marker + 5, marker + 6))
                }
                marker += 2 + number(marker + 2, marker + 3)
            }
            return nil
        default: return nil
        }
    }

    private static let signatures: [(value: UInt64, length: Int, format: FileFormat)] = [
        (0x8950_4E47, 4, .png), (0xFF_D8FF, 3, .jpeg), (0x4749_4638, 4, .gif), (0x4949_2A00, 4, .tiff),
        (0x4D4D_002A, 4, .tiff), (0x2550_4446, 4, .pdf), (0x7B5C_7274, 4, .rtf), (0x504B_0304, 4, .zip),
        (0x5261_7221_1A07, 6, .rar), (0x1F_8B08, 3, .gzip), (0x42_5A68, 3, .bzip2), (0xFD37_7A58, 4, .xz),
        (0x28B5_2FFD, 4, .zstd), (0x4D_5343_4600, 5, .cab), (0x377A_BCAF, 4, .sevenZip),
        (0xD0CF_11E0, 4, .ole), (0x789F_3E22, 4, .tnef),
        (0x7F45_4C46, 4, .elf), (0x4C00_0000_0114_0200, 8, .lnk), (0xCFFA_EDFE, 4, .machO),
        (0xCEFA_EDFE, 4, .machO),
        (0xCA_FEBA_BE00_0000, 7, .machO),
    ]
}
