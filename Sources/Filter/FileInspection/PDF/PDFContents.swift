import MessageAnalysis

/// The links, QR codes, text and attached files of a PDF.
struct PDFContents {
    /// A reader acts on what the first pages show.
    private static let pagesMost = 3
    private static let formsMost = 32
    private static let drawingOctetsMost = 1 << 20

    private(set) var contents = FileContents()
    private(set) var files: [EmbeddedFiles.File] = []
    private(set) var traits: Set<FileEntry.Trait> = []
    private let document: PDFDocument

    /// - Parameter room: the octets that may still be unpacked, besides pictures, which `codes` limits.
    init(_ octets: [UInt8], room: inout Int, codes: CodeReader?) {
        document = PDFDocument(octets, room: max(0, room))
        guard !document.isEncrypted else {
            traits = [.sealed]
            return
        }
        readFiles()
        if document.exceedsLimits || document.room <= 0 { traits.insert(.unexamined) }
        room = min(room, max(1, document.room))
        contents.links = document.dictionaries(with: "URI").compactMap { action in
            document.resolved(action["URI"])?.text.map { Array($0.utf8) }
        }
        guard codes != nil || !contents.links.isEmpty else { return }
        let drawings = drawings()
        if let codes { readCodes(in: drawings, with: codes) }
        var text = PDFText(document)
        contents.texts = [text.text(of: drawings.flatMap(\.runs))]
    }

    /// ISO 32000 §7.11.4
    private mutating func readFiles() {
        let specifications = document.dictionaries(with: "EF")
        if specifications.count > FileLimits.entriesLeast { traits.insert(.unexamined) }
        for file in specifications.prefix(FileLimits.entriesLeast) {
            let names = ["UF", "F"].compactMap { document.resolved(file[$0])?.text }
            let streams = document.resolved(file["EF"])
            let content = document.object(streams?["UF"] ?? streams?["F"]).flatMap {
                document.content(of: $0, limit: FileLimits.fileOctetsLargest)
            }
            if content == nil { traits.insert(.unexamined) }
            files += EmbeddedFiles.files(named: names, content ?? [])
        }
    }

    private func drawings() -> [PDFDrawing] {
        let pages = document.objects.lazy.filter { $0.value["Type"]?.name == "Page" }.prefix(Self.pagesMost)
        let forms = document.objects.lazy.filter { $0.value["Subtype"]?.name == "Form" }.prefix(
            Self.formsMost)
        var groups: [[PDFDocument.Object]] = pages.map { [document] page in
            let contents = page.value["Contents"]
            if let one = document.object(contents), one.stream != nil { return [one] }
            return document.resolved(contents)?.elements.prefix(Self.formsMost).compactMap(document.object)
                ?? []
        }
        groups += forms.map { [$0] }
        var room = Self.drawingOctetsMost
        return groups.map { streams in
            var content: [UInt8] = []
            for stream in streams where room > content.count {
                content += (document.content(of: stream, limit: room - content.count) ?? []) + [0x0A]
            }
            room -= content.count
            return PDFDrawing(content)
        }
    }

    private mutating func readCodes(in drawings: [PDFDrawing], with codes: CodeReader) {
        for drawing in drawings { contents.codes += codes.texts(inBoxes: drawing.boxes) }
        let objects =
            document.objects.filter { $0.value["Subtype"]?.name == "Image" } + drawings.flatMap(\.images)
        let images = objects.compactMap { PDFImage($0, in: document) }
        document.room = FileLimits.pixelsLargest * 4
        for image in CodeReader.likeliestFirst(images, size: { ($0.width, $0.height) }) {
            guard codes.hasRoom() else { return }
            if image.isJPEG {
                contents.codes += codes.texts(inFile: image.file ?? [])
            } else {
                contents.codes += codes.texts(pixels: image.width * image.height) {
                    image.bitmap(fax: codes.libraries.fax)
                }
            }
        }
    }
}
