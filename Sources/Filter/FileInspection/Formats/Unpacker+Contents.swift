import FilterValues
import MailValues
import MessageAnalysis

/// Pictures, pages, texts and PDFs.
extension Unpacker {
    /// Whether a member of an archive is needed as a whole, although it contains no files.
    func isReadWhole(_ name: String, _ content: [UInt8]) -> Bool {
        FileName(name).isOfPage || Self.isDocumentText(name)
            || FileFormat(leading: content)?.isDecodable == true && codes?.hasRoom() == true
    }

    mutating func read(_ name: String, _ content: [UInt8], _ format: FileFormat?, _ index: Int) {
        if format == .svg { contents.codes += codes?.texts(inBoxes: SVGBoxes.boxes(in: content)) ?? [] }
        if format?.isDecodable == true {
            contents.codes += codes?.texts(inFile: content) ?? []
        } else if FileName(name).isOfPage, format?.isContainer != true {
            entries[index].traits.formUnion(PageTraits.traits(ofFile: content))
            readDataURLs(in: content)
        } else if Self.isDocumentText(name), contents.texts.isEmpty {
            contents.texts = [Self.text(ofXML: content)]
        } else if entries[index].depth == 0, format == nil || format == .html || format == .svg {
            readDataURLs(in: content)
        }
    }

    mutating func openPDF(_ content: [UInt8], _ index: Int) {
        entries[index].traits.formUnion(PDFActions.traits(of: content, room: &room))
        let document = PDFContents(content, room: &room, codes: codes)
        entries[index].traits.formUnion(document.traits)
        contents.append(document.contents)
        for file in document.files { add(file.name, file.content, depth: entries[index].depth + 1) }
    }

    /// The body of a Word or OpenDocument file.
    private static func isDocumentText(_ name: String) -> Bool {
        name == "word/document.xml" || name == "content.xml"
    }

    private static func text(ofXML xml: [UInt8]) -> [UInt8] {
        var (text, index) = ([UInt8](), 0)
        while text.count < FileLimits.textOctetsLongest, let open = xml.find("<", from: index) {
            text += xml[index..<open]
            if xml.has("</w:p>", at: open) || xml.has("</text:p>", at: open) { text.append(0x20) }
            index = (xml.find(">", from: open) ?? xml.count) + 1
        }
        return text
    }

    /// Pictures in `data:` URLs (RFC 2397).
    private mutating func readDataURLs(in page: [UInt8]) {
        var index = 0
        while let codes, let found = page.find(";base64,", from: index) {
            let digits = page[(found + 8)...].prefix { octet in
                (octet | 0x20) &- 0x61 < 26 || octet &- 0x2F < 11 || octet == UInt8(ascii: "+")
                    || octet <= 0x20
            }
            index = digits.endIndex
            func decoded(_ digits: ArraySlice<UInt8>) -> [UInt8] {
                let text = digits.filter { $0 > 0x20 }
                return Base64.decode(text + repeatElement(UInt8(ascii: "A"), count: -text.count & 3)) ?? []
            }
            guard FileFormat(leading: decoded(digits.prefix(64)))?.isDecodable == true else { continue }
            guard codes.hasRoom() else { return }
            contents.codes += codes.texts(inFile: decoded(digits))
        }
    }
}
