/// The streams of a Microsoft compound file ([MS-CFB]), without their folders.
struct CompoundFile {
    /// Sectors and the table that chains them. Each sector is read once, so chains cannot loop or overlap.
    private struct Sectors {
        let octets: [UInt8]
        let size: Int
        /// The offset of sector 0.
        let start: Int
        let table: [UInt8]
        var used: Set<Int> = []

        mutating func chain(from first: Int) -> [UInt8] {
            var (content, sector) = ([UInt8](), first)
            while sector < table.count / 4, start + sector * size < octets.count, used.insert(sector).inserted
            {
                content += octets.slice(start + sector * size, size)
                sector = table.number(at: sector * 4)
            }
            return content
        }
    }

    private static let smallStreamOctets = 4096
    private static let entryOctets = 128

    /// The names are in lower case.
    private(set) var streams: [(name: String, content: [UInt8])] = []
    let isInstaller: Bool

    init?(_ octets: [UInt8]) {
        let size = octets.number(at: 30, octets: 2) == 12 ? 4096 : 512
        var large = Sectors(
            octets: octets, size: size, start: size, table: Self.table(octets, sectorSize: size))
        let directory = large.chain(from: octets.number(at: 48))
        guard directory.count >= Self.entryOctets else { return nil }
        // The class ids of installer transforms, packages and patches.
        isInstaller = [0xC1082, 0xC1084, 0xC1086].contains(directory.number(at: 80))
        var small = Sectors(
            octets: large.chain(from: directory.number(at: 116)), size: 64, start: 0,
            table: large.chain(from: octets.number(at: 60)))
        for entry in stride(from: 0, to: directory.count, by: Self.entryOctets)
        where directory.number(at: entry + 66, octets: 1) == 2 {
            let name = (0..<32).map { UInt16(directory.number(at: entry + 2 * $0, octets: 2)) }.prefix {
                $0 != 0
            }
            let (first, length) = (directory.number(at: entry + 116), directory.number(at: entry + 120))
            guard length > 0 else { continue }
            let content =
                length < Self.smallStreamOctets ? small.chain(from: first) : large.chain(from: first)
            streams.append(
                (String(decoding: name, as: UTF16.self).lowercased(), Array(content.prefix(length))))
        }
    }

    /// [MS-CFB] §2.5: the header lists the first 109 sectors of the table, and a chain of sectors lists the rest.
    private static func table(_ octets: [UInt8], sectorSize size: Int) -> [UInt8] {
        let count = octets.count / size / (size / 4) + 1
        var (list, next) = (Array(octets.slice(76, 109 * 4)), octets.number(at: 68))
        while list.count / 4 < count, (next + 2) * size <= octets.count {
            list += octets.slice((next + 1) * size, size - 4)
            next = octets.number(at: (next + 2) * size - 4)
        }
        return (0..<count).flatMap { octets.slice((list.number(at: 4 * $0) + 1) * size, size) }
    }
}
