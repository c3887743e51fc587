import MessageFormat

/// Finds macros in the streams of an Office file.
enum OfficeMacros {
    private static let chunkOctets = 4096
    /// Procedures that Office calls when a document is opened or closed.
    private static let automatic: [StaticString] = [
        "autoopen", "auto_open", "autoexec", "autoclose", "auto_close", "autonew", "document_open",
        "documentopen",
        "document_close", "document_new", "workbook_open", "workbook_activate", "workbook_beforeclose",
    ]

    /// What macros need to start a program, to download or to write a file, also under a disguised name.
    private static let systemCalls: [StaticString] = [
        "shell", "createobject", "getobject", "callbyname", "declare ", "executeexcel4macro", "macscript",
        "for output", "for binary",
    ]

    /// - Parameter room: the octets that may still be unpacked.
    static func traits(ofStream name: String, _ content: [UInt8], room: inout Int) -> Set<FileEntry.Trait> {
        if name == "_vba_project" { return [.macros] }
        if name == "workbook" || name == "book", hasMacroSheet(content) {
            return [.macros, .automaticMacros, .systemCalls]
        }
        // The compressed source of a module starts with "Attribute", after a signature, a chunk header and a flag octet.
        var (next, traits) = (4, Set<FileEntry.Trait>())
        while let found = content.find("Attribut\0e", from: next) {
            next = found + 1
            guard content[found - 4] == 1 else { continue }
            let source = decompress(content, from: found - 3, room: &room).map(\.loweredASCII)
            if automatic.contains(where: { source.find($0) != nil }) {
                traits.formUnion([.macros, .automaticMacros])
            }
            if systemCalls.contains(where: { source.find($0) != nil }) { traits.insert(.systemCalls) }
        }
        return traits
    }

    /// [MS-XLS] §2.4.28: a BoundSheet8 record of type 1 declares an Excel 4 macro sheet.
    private static func hasMacroSheet(_ records: [UInt8]) -> Bool {
        let (end, password, sheet) = (0x0A, 0x2F, 0x85)
        var offset = 0
        while offset < records.count, case let type = records.number(at: offset, octets: 2), type != end,
            type != password
        {
            if type == sheet, records.number(at: offset + 9, octets: 1) == 1 { return true }
            offset += 4 + records.number(at: offset + 2, octets: 2)
        }
        return false
    }

    /// [MS-OVBA] §2.4.1
    private static func decompress(_ octets: [UInt8], from start: Int, room: inout Int) -> [UInt8] {
        var (text, offset) = ([UInt8](), start)
        while room > 0, case let header = octets.number(at: offset, octets: 2), header & 0x7000 == 0x3000 {
            let chunk = octets.slice(offset + 2, (header & 0xFFF) + 1)
            text += header & 0x8000 == 0 ? Array(chunk) : decompress(chunk: chunk)
            offset += 2 + chunk.count
            room -= chunkOctets
        }
        return text
    }

    private static func decompress(chunk: ArraySlice<UInt8>) -> [UInt8] {
        var (text, rest) = ([UInt8](), chunk)
        while let flags = rest.popFirst() {
            for bit in 0..<8 {
                guard text.count < chunkOctets, let low = rest.popFirst() else { return text }
                guard flags >> bit & 1 == 1 else {
                    text.append(low)
                    continue
                }
                let token = Int(low) | Int(rest.popFirst() ?? 0) << 8
                let distanceBits = max(4, Int.bitWidth - max(0, text.count - 1).leadingZeroBitCount)
                let distance = token >> (16 - distanceBits) + 1
                guard distance <= text.count else { return text }
                for _ in 0..<(token & (0xFFFF >> distanceBits)) + 3 {
                    text.append(text[text.count - distance])
                }
            }
        }
        return text
    }
}
