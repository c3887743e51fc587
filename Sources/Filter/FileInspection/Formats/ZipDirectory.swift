/// Reads the central directory of a zip archive (APPNOTE §4.3.12), from which desktop programs take the names.
///
/// libarchive takes the names from the local headers. It also drops names with invalid UTF-8, and finds only a
/// directory near the end of the file.
enum ZipDirectory {
    private static let endOctets = 22
    private static let zip64EndOctets = 76
    private static let headerOctets = 46

    /// The names of the files that are not empty, also in archives that were joined into one file.
    static func names(in octets: [UInt8]) -> [String] {
        var names: [String] = []
        var end = octets.count - endOctets
        while end > 0 {
            defer { end -= 1 }
            guard octets[end] == 0x50, octets.has("PK\u{5}\u{6}", at: end) else { continue }
            let isZip64 = end >= zip64EndOctets && octets.has("PK\u{6}\u{6}", at: end - zip64EndOctets)
            let record = isZip64 ? end - zip64EndOctets : end
            let start = record - octets.number(at: record + (isZip64 ? 40 : 12))
            guard start >= 0 else { continue }
            var header = start
            while header < record, octets.has("PK\u{1}\u{2}", at: header) {
                guard names.count < FileLimits.entriesMost else { return names }
                let lengths = [28, 30, 32].map { octets.number(at: header + $0, octets: 2) }
                if octets.number(at: header + 24) > 0 {
                    names.append(
                        String(decoding: octets.slice(header + headerOctets, lengths[0]), as: UTF8.self))
                }
                header += lengths.reduce(headerOctets, +)
            }
            // Skips the members, which may be archives themselves.
            if header > start { end = start - octets.number(at: record + (isZip64 ? 48 : 16)) }
        }
        return names
    }
}
