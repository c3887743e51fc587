import FilterValues
import MessageAnalysis
import VirusProtocols

/// The files that a scanner would miss in the message as a whole, so that it must get each on its own: those beyond
/// `max-size`, in a fragment, in winmail.dat, or uuencoded.
struct SeparateFiles: Sendable {
    /// Malware in these does nothing when the recipient opens them, so mail is not held for their size.
    private static let mediaExtensions: Set<String?> = [
        "avi", "m4a", "m4v", "mkv", "mov", "mp3", "mp4", "wav", "webm", "wmv", "heic", "jpeg", "jpg", "png",
        "psd", "tif", "tiff", "csv", "log", "txt",
    ]

    private let view: MessageView
    private let limitOctets: Int
    private let isTooLarge: Bool
    private let whole: Set<Int>
    private let packed: Set<Int>

    /// Nil if the scan of the message covers everything.
    init?(_ view: MessageView, limitOctets: Int) {
        let room = limitOctets - MessageStream.firstLine.count
        let parts = view.parts
        (self.view, self.limitOctets, isTooLarge) = (view, limitOctets, view.sizeOctets > room)
        let hasFragment = parts.contains { $0.isFragment }
        packed = Set(view.partsWithPackedFiles)
        guard isTooLarge || hasFragment || !packed.isEmpty else { return nil }
        whole = Set(
            parts.indices.filter { index in
                let end = index + 1 < parts.count ? parts[index + 1].offsetLatest : view.sizeOctets
                return parts[index].sizeOctets > 0 && (end > room || hasFragment && parts[index].isEnclosed)
            })
    }

    /// It reads the message, and so it blocks. `gaps` says what even these files leave out.
    func read() -> (files: [[UInt8]], gaps: [ScanReport]) {
        var (files, gaps) = ([[UInt8]](), [ScanReport]())
        func add(_ content: [UInt8], names: [String]) {
            if !content.isEmpty { files.append(content) }
            guard content.count > limitOctets else { return }
            let isMedia =
                !names.isEmpty
                && names.allSatisfy { Self.mediaExtensions.contains(FileName($0).fileExtension) }
            let reason = "a file is larger than max-size, so its end was not scanned"
            gaps.append(isMedia ? .incomplete(reason) : .tooLarge(reason))
        }
        let contents = view.contents(ofParts: whole.union(packed), octetsMost: .max)
        for index in whole.union(packed).sorted() {
            let content = contents[index] ?? []
            if content.count < view.parts[index].sizeOctets {
                gaps.append(.tooLarge("the node cannot read a file from its store"))
            }
            if whole.contains(index) { add(content, names: view.parts[index].fileNames) }
            guard packed.contains(index) else { continue }
            let inner = PackedFiles(in: content)
            for file in inner.files { add(file.content, names: file.names) }
            if inner.isIncomplete { gaps.append(.incomplete("some packed files could not be unpacked")) }
        }
        let isViewCut =
            view.defects.contains(.partsNotExamined) || view.skipped.contains { $0.check == "message.header" }
        if files.count > PackedFiles.filesMost || isTooLarge && isViewCut {
            gaps.append(.tooLarge("the message has too many parts or too long a header to scan it in pieces"))
        }
        return (Array(files.prefix(PackedFiles.filesMost)), gaps)
    }
}
