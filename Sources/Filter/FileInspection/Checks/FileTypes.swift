import MessageAnalysis

/// What extensions say about files.
enum FileTypes {
    static let archives = set("zip zipx rar 7z gz tgz bz2 xz zst lz z tar cab lzh lha cpio iso img")
    /// Extensions that make a file look harmless when they stand before the real one.
    static let decoys = set("pdf doc docx xls xlsx ppt pptx rtf txt jpg jpeg png gif mp3 mp4 wav")
    static let pictures = set("png jpeg jpg gif webp tiff tif bmp")
    /// Windows runs these only if they begin as a program does. Scripts and disk images may begin like a picture.
    static let binaryPrograms = set("com cpl dll exe pif scr")
    /// Business software exports HTML and RTF under these extensions, and Office opens it.
    private static let office = set("doc docx xls xlsx ppt pptx rtf odt ods")
    private static let officeContents = set("ole zip rtf html")

    static func set(_ words: String) -> Set<String> { Set(words.split(separator: " ").map(String.init)) }

    static func isContainer(name: String) -> Bool {
        FileName(name).fileExtension.map { archives.contains($0) || $0 == "eml" } ?? false
    }

    /// Whether content of a known type is not what the extension announces.
    static func contradicts(_ type: String, extension ending: String) -> Bool {
        if type.isEmpty || type == ending || type == "jar" && ending == "zip" { return false }
        if pictures.contains(ending) { return !pictures.contains(type) }
        if office.contains(ending) { return !officeContents.contains(type) }
        if ending == "txt" { return type != "html" && type != "svg" && type != "rtf" }
        return ["pdf", "zip", "rar", "7z"].contains(ending)
    }
}

extension FileFormat {
    var isArchive: Bool {
        switch self {
        case .zip, .rar, .sevenZip, .gzip, .bzip2, .xz, .zstd, .tar, .cab: true
        case .png, .jpeg, .gif, .webp, .tiff, .bmp, .tnef, .pdf, .rtf, .html, .svg, .ole, .exe, .elf, .lnk,
            .machO:
            false
        }
    }

    var isContainer: Bool { isArchive || [.ole, .pdf, .rtf, .tnef].contains(self) }

    /// `PictureDecoder` reads it.
    var isDecodable: Bool { [.png, .jpeg, .gif, .webp, .bmp].contains(self) }
}

extension MessagePart {
    /// S/MIME or PGP. S/MIME also wraps mail that is only signed in this type.
    var isEncrypted: Bool { type == "multipart/encrypted" || type.hasSuffix("pkcs7-mime") }
}
