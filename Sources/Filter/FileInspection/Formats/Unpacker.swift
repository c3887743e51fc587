import FilterValues
import MessageAnalysis

/// Lists an attachment and everything inside it. It calls C parsers, so a node runs it only in a worker process.
package struct Unpacker {
    /// What is unpacked of every member. A disk image has its signature after 32 KiB.
    private static let leadingOctets = 36 * 1024
    /// Archives and disk images that libarchive cannot open.
    private static let closedTypes: Set = ["ace", "arj", "vhd", "wim"]

    package internal(set) var entries: [FileEntry] = []
    var contents = FileContents()
    /// Nil if QR codes are not read.
    let codes: CodeReader?
    private let magic: Magic?
    private let entriesMost: Int
    private var lookupsLeft: Int
    /// The octets that may still be unpacked.
    var room: Int
    private var nestedOctets = 0

    package var report: FileReport { FileReport(entries: entries, contents: contents) }

    /// Without libmagic and QR codes.
    package init(name: String, content: [UInt8]) {
        self.init(name: name, content: content, shares: 1, magic: nil)
    }

    /// - Parameter shares: the number of attachments that share the limits.
    init(name: String, content: [UInt8], shares: Int, magic: Magic?, codes: CodeReader? = nil) {
        (self.magic, self.codes) = (magic, codes)
        entriesMost = max(FileLimits.entriesMost / shares, FileLimits.entriesLeast)
        lookupsLeft = FileLimits.lookupsMost / shares + 1
        room = content.count * FileLimits.expansionLargest + FileLimits.unpackedOctetsFree / shares
        add(name, content, depth: 0)
        if room <= 0 { mark(0, .exceedsLimits) }
        if codes?.hasLeftOut == true { mark(0, .picturesLeftOut) }
    }

    private mutating func mark(_ index: Int, _ trait: FileEntry.Trait) { entries[index].traits.insert(trait) }

    /// Whether the start and the name of a member suggest that there is more inside.
    private static func isContainer(_ name: String, _ content: [UInt8]) -> Bool {
        FileFormat(leading: content)?.isContainer == true || FileTypes.isContainer(name: name)
            || content.has("CD001", at: 0x8001)
    }

    /// Zone files, logs and site settings are often named after a domain. They are not DOS programs.
    private static func isLinesOfText(_ content: [UInt8]) -> Bool {
        let start = content.prefix(leadingOctets)
        return start.dropLast().contains(0x0A)
            && start.allSatisfy { $0 >= 0x20 || (0x09...0x0D).contains($0) }
    }

    mutating func add(_ name: String, _ content: [UInt8], depth: Int, isWhole: Bool = true) {
        guard entries.count < entriesMost else { return mark(0, .exceedsLimits) }
        let (index, format) = (entries.count, FileFormat(leading: content))
        entries.append(FileEntry(name: name, depth: depth, type: format?.rawValue ?? lookUp(content) ?? ""))
        if format == nil, name.hasSuffix(".com"), Self.isLinesOfText(content) { entries[index].type = "txt" }
        if Self.closedTypes.contains(entries[index].type) { entries[index].traits = [.archive, .damaged] }
        if entries[index].type == "one" { mark(index, .unexamined) }
        if format == .tiff, codes != nil { mark(0, .picturesLeftOut) }
        guard isWhole, !content.isEmpty else { return }
        read(name, content, format, index)
        // The body of a message inside a file has no name.
        guard depth == 0 || name.isEmpty || Self.isContainer(name, content) else { return }
        guard depth < FileLimits.nestingDeepest else { return mark(index, .exceedsLimits) }
        let ending = FileName(name).fileExtension
        if format == .ole {
            openCompoundFile(content, index)
        } else if format == .pdf || format == nil && ending == "pdf" {
            openPDF(content, index)
        } else if format == nil, ending == "eml" {
            let view = MessageView(MessageOctets(content))
            if view.defects.contains(.partsNotExamined) { mark(index, .exceedsLimits) }
            for file in EmbeddedFiles.inMessage(view) { add(file.name, file.content, depth: depth + 1) }
        } else if format == nil || format == .tnef, openPacked(content, index) {
            guard FileTypes.archives.contains(ending ?? "") else { return }
        }
        if EmbeddedFiles.hasUnreadFiles(content, format: format) { mark(index, .unexamined) }
        // A file can be a PDF or a picture and a zip archive at once. Its name decides which program opens it.
        if format != .ole && format != .pdf || FileTypes.archives.contains(ending ?? "") {
            openArchive(content, format, index)
        }
    }

    /// False if there are no packed files.
    private mutating func openPacked(_ content: [UInt8], _ index: Int) -> Bool {
        let packed = PackedFiles(in: content)
        if packed.isIncomplete {
            mark(index, packed.files.count < PackedFiles.filesMost ? .damaged : .exceedsLimits)
        }
        if entries[index].type.isEmpty, !packed.files.isEmpty { mark(index, .text) }
        for file in packed.files.flatMap({ EmbeddedFiles.files(named: $0.names, $0.content) }) {
            add(file.name, file.content, depth: entries[index].depth + 1)
        }
        return !packed.files.isEmpty
    }

    private mutating func lookUp(_ content: [UInt8]) -> String? {
        guard lookupsLeft > 0, content.prefix(FileFormat.leadingOctets).contains(0) else { return nil }
        lookupsLeft -= 1
        return magic?.type(of: content.prefix(2 * Self.leadingOctets))
    }

    private mutating func openCompoundFile(_ content: [UInt8], _ index: Int) {
        guard let file = CompoundFile(content) else { return mark(index, .damaged) }
        mark(index, .document)
        if file.isInstaller { entries[index].type = "msi" }
        for (name, stream) in file.streams {
            if name == "encryptedpackage" { mark(index, .encrypted) }
            if EmbeddedFiles.hasUnreadFiles(inStream: name, stream) { mark(index, .unexamined) }
            entries[index].traits.formUnion(OfficeMacros.traits(ofStream: name, stream, room: &room))
            for file in EmbeddedFiles.inStream(name, stream) {
                add(file.name, file.content, depth: entries[index].depth + 1)
            }
        }
    }

    private mutating func openArchive(_ content: [UInt8], _ format: FileFormat?, _ index: Int) {
        guard entries.count < entriesMost else { return mark(0, .exceedsLimits) }
        var isRead = false
        Archive.open(content) { isRead = readMembers(of: $0, index) }
        if format == .zip || !isRead && FileName(entries[index].name).fileExtension == "zip" {
            addMissedNames(inZip: content, index)
        }
        guard isRead || format?.isArchive == true || entries[index].traits.contains(.damaged) else { return }
        if !isRead { mark(index, .damaged) }
        let names = Set(entries[index...].filter { $0.depth == entries[index].depth + 1 }.map(\.name))
        let isDocument =
            format == .zip && !FileTypes.isContainer(name: entries[index].name)
            && !names.isDisjoint(with: ["[Content_Types].xml", "mimetype"])
        mark(index, isDocument ? .document : .archive)
        if names.contains("META-INF/MANIFEST.MF"), names.contains(where: { $0.hasSuffix(".class") }) {
            entries[index].type = "jar"
        }
        if names.contains("classes.dex") { entries[index].type = "apk" }
        guard isDocument else { return }
        if names.contains(where: { $0.hasPrefix("xl/macrosheets/") }) {
            entries[index].traits.formUnion([.macros, .automaticMacros, .systemCalls])
        }
        if names.contains(where: { $0.hasPrefix("Basic/") && !$0.contains("/script-l") }) {
            mark(index, .macros)
        }
    }

    /// Compares only ASCII extensions, because libarchive converts the charset and the separators of names.
    private mutating func addMissedNames(inZip content: [UInt8], _ index: Int) {
        let depth = entries[index].depth + 1
        var seen = Set(entries[index...].filter { $0.depth == depth }.map { FileName($0.name).fileExtension })
        for name in ZipDirectory.names(in: content) where entries.count < entriesMost {
            guard let ending = FileName(name).fileExtension, ending.allSatisfy(\.isASCII),
                seen.insert(ending).inserted
            else { continue }
            mark(index, .damaged)
            add(name, [], depth: depth)
        }
    }

    /// False if the file is not an archive.
    private mutating func readMembers(of archive: borrowing Archive, _ index: Int) -> Bool {
        var steps = 0
        while entries.count < entriesMost, steps < entriesMost, room > 0 || archive.hasDirectory || steps == 0
        {
            switch archive.next() {
            case .end: return steps > 0 || archive.isCompressed
            case .failed:
                mark(index, archive.failedForEncryption ? .encrypted : .damaged)
                return true
            case .folder: room -= FileFormat.leadingOctets
            case .member(var name, let size, let isEncrypted):
                if archive.isSingleFile {
                    guard archive.isCompressed else { return false }
                    // libarchive says "data" if the file stores no name. Some programs ignore a stored one.
                    let stem = entries[index].name.split(separator: ".").dropLast().joined(separator: ".")
                    if name == "data" {
                        name = stem
                    } else if name != stem {
                        add(stem, [], depth: entries[index].depth + 1)
                    }
                }
                if archive.isDiskImage { entries[index].type = "iso" }
                if name == nil { mark(index, .damaged) }
                if isEncrypted { mark(index, .encrypted) }
                let count = readMember(name ?? "", of: archive, index, isReadable: !isEncrypted && room > 0)
                if archive.isSolid { room -= max(0, size - count) }
            }
            steps += 1
        }
        mark(index, .exceedsLimits)
        return true
    }

    /// Returns the number of octets that were unpacked.
    private mutating func readMember(
        _ name: String, of archive: borrowing Archive, _ index: Int, isReadable: Bool
    ) -> Int {
        var content: [UInt8] = []
        var isIntact = !isReadable || archive.read(into: &content, limit: Self.leadingOctets)
        var isWhole = content.count < Self.leadingOctets
        if isIntact, !isWhole, Self.isContainer(name, content) {
            let limit = min(room, FileLimits.fileOctetsLargest, FileLimits.nestedOctetsMost - nestedOctets)
            isIntact = archive.read(into: &content, limit: limit)
            isWhole = content.count < limit
            if !isWhole { mark(index, .exceedsLimits) }
        } else if isIntact, !isWhole, isReadWhole(name, content) {
            // These must not use up the room of the members that contain files.
            let limit = min(room / 4, FileLimits.fileOctetsLargest / 4)
            isIntact = archive.read(into: &content, limit: limit)
            isWhole = content.count < limit
            if !isWhole, FileName(name).isOfPage { mark(index, .unexamined) }
        }
        if !isIntact { mark(index, archive.failedForEncryption ? .encrypted : .damaged) }
        room -= content.count
        nestedOctets += content.count
        defer { nestedOctets -= content.count }
        add(name, content, depth: entries[index].depth + 1, isWhole: isWhole)
        return content.count
    }
}
