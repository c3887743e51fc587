package import MessageAnalysis

/// The parts of a message that a worker process must read. Most mail has none.
package struct PartChoice: Sendable {
    /// The indices of the parts that may contain other files, and of the pages that are too long for the view.
    package private(set) var containers: Set<Int> = []
    /// Those that are read only for QR codes: pictures, and HTML with pictures inside.
    package private(set) var pictures: Set<Int> = []
    let readsCodes: Bool
    /// Some pictures exceed the limits, or are TIFF files, which are not decoded.
    package private(set) var hasLeftOut = false

    package var all: Set<Int> { containers.union(pictures) }

    package init(_ view: MessageView, readsCodes: Bool) {
        self.readsCodes = readsCodes
        containers = Set(view.parts.indices.filter { Self.isContainer(view.parts[$0]) })
        containers.formUnion(view.partsWithPackedFiles)
        for text in view.texts where text.isCut && text.html != nil && view.parts[text.partIndex].isFile {
            containers.insert(text.partIndex)
        }
        if readsCodes { choosePictures(in: view) }
    }

    private static func isContainer(_ part: MessagePart) -> Bool {
        guard part.isFile, part.sizeOctets > 0 else { return false }
        if part.fileNames.contains(where: FileTypes.isContainer) { return true }
        return part.format?.isContainer
            ?? (part.fileExtension == "pdf" || part.isBinary && part.fileExtension != "p7s")
    }

    private mutating func choosePictures(in view: MessageView) {
        let candidates = view.parts.indices.filter { index in
            (view.parts[index].format?.isDecodable == true || view.parts[index].format == .svg)
                && view.parts[index].pixels.map { CodeReader.mayHoldCode(width: $0.width, height: $0.height) }
                    != false
        }
        let chosen = CodeReader.likeliestFirst(
            candidates.filter { view.parts[$0].sizeOctets <= FileLimits.pictureOctetsLargest }
        ) { view.parts[$0].pixels ?? (view.parts[$0].sizeOctets, 0) }.prefix(FileLimits.picturesMost)
        hasLeftOut = chosen.count < candidates.count || view.parts.contains { $0.format == .tiff }
        pictures = Set(chosen)
        for link in view.links where link.scheme == "data" && link.source == .image {
            pictures.insert(view.texts[link.textIndex].partIndex)
        }
        pictures.subtract(containers)
    }
}
