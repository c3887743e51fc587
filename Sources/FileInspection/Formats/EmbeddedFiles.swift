import MessageAnalysis

/// The files in containers that libarchive does not read.
enum EmbeddedFiles {
    typealias File = (name: String, content: [UInt8])

    static func isTNEF(_ octets: [UInt8]) -> Bool { octets.number(at: 0) == 0x223E_9F78 }

    /// Outlook's winmail.dat ([MS-OXTNEF] §2.1.3): attributes of level, id, length, value and checksum.
    static func inTNEF(_ octets: [UInt8]) -> [File] {
        let (start, title, data) = (0x9002, 0x8010, 0x800F)
        var (files, offset) = ([File](), 6)
        while offset < octets.count, files.count <= FileLimits.entriesMost {
            let (id, value) = (
                octets.number(at: offset + 1, octets: 2),
                octets.slice(offset + 9, octets.number(at: offset + 5))
            )
            if id == start || files.isEmpty && (id == title || id == data) { files.append(("", [])) }
            if id == title {
                files[files.count - 1].name = String(decoding: value.prefix { $0 != 0 }, as: UTF8.self)
            }
            if id == data { files[files.count - 1].content = Array(value) }
            offset += 11 + value.count
        }
        return files
    }

    static func inMessage(_ view: MessageView) -> [File] {
        let indices = view.parts.indices.filter { view.parts[$0].isFile }
        let contents = view.contents(ofParts: Set(indices), octetsMost: FileLimits.fileOctetsLargest)
        return indices.map { (view.parts[$0].fileName ?? "", contents[$0] ?? []) }
    }

    /// A file that was dragged into an Office document, or the content or name of an attachment in an Outlook .msg file.
    static func inStream(_ name: String, _ octets: [UInt8]) -> File? {
        switch name {
        case "__substg1.0_37010102": return ("", octets)
        case "__substg1.0_3707001f", "__substg1.0_3707001e":
            return (String(decoding: octets.filter { $0 != 0 }, as: UTF8.self), [])
        case "\u{1}ole10native" where octets.number(at: 4, octets: 2) == 2:
            // Label, source path, four octets, then the temporary path and the content, each after its length.
            let fields = octets.dropFirst(6).split(
                separator: 0, maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { return nil }
            let length = fields[2].startIndex + 8 + octets.number(at: fields[2].startIndex + 4)
            return (
                String(decoding: fields[1], as: UTF8.self),
                Array(octets.slice(length + 4, octets.number(at: length)))
            )
        default: return nil
        }
    }
}
