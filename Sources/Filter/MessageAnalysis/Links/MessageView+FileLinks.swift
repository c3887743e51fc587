/// What the inspection of a message's files has read in them.
package struct FileContents: Sendable, Equatable {
    /// The texts of QR codes. Many are not URLs.
    package var codes: [[UInt8]] = []
    /// The URLs in PDFs.
    package var links: [[UInt8]] = []
    /// The start of the text of each document, in UTF-8.
    package var texts: [[UInt8]] = []

    package init() {}

    package mutating func append(_ other: FileContents) {
        codes += other.codes
        links += other.links
        texts += other.texts
    }
}

extension MessageView {
    /// The links of the texts and of the files. QR codes come first, because their reader cannot see where they lead.
    package var allLinks: [Link] {
        guard !fileLinks.isEmpty else { return links }
        return fileLinks.filter { $0.source == .qrCode } + links + fileLinks.filter { $0.source != .qrCode }
    }

    /// Sets `fileLinks` and `fileTexts`.
    package mutating func adopt(_ contents: FileContents) {
        func valid(_ octets: [UInt8]) -> [UInt8] { Array(String(decoding: octets, as: UTF8.self).utf8) }
        var collector = LinkCollector()
        for code in contents.codes {
            if let url = Self.url(inCode: valid(code)) { collector.add(url, as: .qrCode) }
        }
        for url in contents.links { collector.add(valid(url)[...], as: .pdf) }
        fileLinks = collector.links.filter(\.isWeb)
        fileTexts = contents.texts.prefix(ViewLimits.fileTextsMost).map(valid)
    }

    /// A phone opens a code that is a URL or a host name, or one line with a URL. Payment orders, contacts and tickets
    /// may mention a URL in one of their fields, but lead nowhere.
    private static func url(inCode code: [UInt8]) -> ArraySlice<UInt8>? {
        let text = code.trimmed
        if text.begins("http:") || text.begins("https:") { return text }
        if text.contains(0x0A) || text.begins("mecard:") || text.begins("otpauth") || text.begins("wifi:") {
            return nil
        }
        if let range = WrittenURLs.ranges(in: code).first { return code[range] }
        guard let host = WrittenURLs.firstHost(in: code), host.startIndex == text.startIndex,
            host.endIndex == text.endIndex || text.at(host.endIndex) == "/"
        else { return nil }
        return ArraySlice("http://".utf8) + text
    }
}
