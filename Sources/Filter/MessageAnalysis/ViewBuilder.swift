import Charsets
import FilterValues
import MessageFormat

/// Fills a view during one walk through the message.
final class ViewBuilder: PartReader {
    private enum Markup { case plain, html }

    private var view: MessageView
    private var links = LinkCollector()
    private var header: [UInt8] = []
    private var headerRoom = ViewLimits.headerOctetsMost
    private var textRoom = ViewLimits.textOctetsMost
    /// Lines of the header section that are not fields.
    private var strayLines: [UInt8] = []

    // The part that began last.
    private var content: [UInt8] = []
    private var contentLimit = 0
    private var sizeOctets = 0
    private var markup: Markup?
    private var isAttached = false

    init(_ empty: MessageView) {
        view = empty
        header.reserveCapacity(960)
    }

    func build() -> MessageView {
        let progress = PartWalk.read(view.octets, into: self)
        endPart(hasChildren: false)
        if let body = view.strayBody {
            var part = MessagePart(role: .body, type: "text/plain", parent: 0, sizeOctets: body.count)
            // The virus scan takes this offset for the end of the part before.
            part.offsetLatest = progress.sizeOctets
            view.parts.append(part)
            addText(body, as: .plain, partIndex: view.parts.count - 1)
        } else if !strayLines.isEmpty, !view.texts.contains(where: { !$0.source.isEmpty }) {
            addText(strayLines, as: .plain, partIndex: 0)
        }
        view.sizeOctets = progress.sizeOctets
        view.links = links.links
        view.subject = view.field("subject")?.text
        view.from = view.addresses(in: "from")
        view.replyTo = view.addresses(in: "reply-to")
        if progress.hasUnclosedMultipart { view.defects.insert(.unclosedMultipart) }
        if progress.exceedsLimits {
            skip(
                "parts", "the MIME parts are too many, are nested too deeply or have too long a header",
                .partsNotExamined)
        }
        if progress.isUnreadable {
            view.skipped.append(
                SkippedCheck("message", reason: "the node could not read all of it", action: .tempfail))
        }
        if links.exceedsLimits { skip("links", "the message has too many links; only some were examined") }
        return view
    }

    func takeHeader(_ octets: UnsafeRawBufferPointer) {
        header += UnsafeRawBufferPointer(rebasing: octets.prefix(max(0, headerRoom)))
        headerRoom -= octets.count
    }

    func began(_ part: MessagePart, declared: MIMEPart, index: Int) {
        endPart(hasChildren: part.parent == index - 1)
        var part = part
        if let parent = part.parent {
            part.isEnclosed = declared.isTopOfMessage || view.parts[parent].isEnclosed
        }
        if declared.isTopOfMessage { endHeader(of: part.parent) }
        header = []
        if declared.isAmbiguous { view.defects.insert(.ambiguousPart) }
        if declared.isTypeBroken { note(.brokenContentType, in: part) }
        switch part.encoding {
        case nil, "7bit", "8bit", "base64", "quoted-printable", "binary": break
        default: note(.unknownEncoding, in: part)
        }
        view.parts.append(part)
        markup = Self.markup(of: part)
        isAttached = part.isFile && declared.leafKind == .attachment
        let longest = markup == .html ? ViewLimits.htmlOctetsLongest : ViewLimits.plainOctetsLongest
        contentLimit =
            markup == nil ? FileFormat.leadingOctets : max(min(longest, textRoom), ViewLimits.textOctetsLeast)
    }

    func take(_ octets: UnsafeRawBufferPointer) {
        sizeOctets += octets.count
        // The last line end arrives separately, and must not cause a second allocation.
        if content.isEmpty { content.reserveCapacity(min(octets.count + 2, contentLimit)) }
        content += UnsafeRawBufferPointer(rebasing: octets.prefix(contentLimit - content.count))
    }

    private static func markup(of part: MessagePart) -> Markup? {
        if part.role == .message { return nil }
        if part.type == "text/html" || part.isFile && part.isDeclaredAsPage { return .html }
        return !part.isFile || part.type == "text/plain" ? .plain : nil
    }

    private func endHeader(of message: Int?) {
        let section = HeaderSection(header)
        if section.exceedsLimits || headerRoom < 0 {
            skip("header", "the header is too long; only its start was examined", .textNotExamined)
        }
        if let message {
            view.parts[message].fields = section.fields
            if FileFormat(leading: header) != nil {
                skip("parts", "a part is declared as a message, but is a file", .partsNotExamined)
            }
            return
        }
        (view.rawHeader, view.fields, strayLines) = (section.octets, section.fields, section.strayLines)
        if !strayLines.isEmpty {
            view.defects.insert(.brokenHeader)
            let body = Array(section.strayBody)
            if PackedFiles.hasUUEncoded(body) { view.strayBody = body }
        }
        if !header.isASCII { view.defects.insert(.eightBitHeader) }
    }

    private func endPart(hasChildren: Bool) {
        defer { (content, sizeOctets) = ([], 0) }
        guard !hasChildren, let part = view.parts.last else { return }
        let index = view.parts.count - 1
        let format = FileFormat(leading: content)
        view.parts[index].sizeOctets = sizeOctets
        if part.isFile {
            view.parts[index].format = format
            view.parts[index].pixels = format?.pixels(leading: content)
            view.parts[index].isBinary = content.prefix(FileFormat.leadingOctets).contains(0)
        }
        if part.type.hasPrefix("multipart/") {
            note(.missingBoundary, in: part)
            if format == .html { markup = .html }
            if part.role == .multipart, part.encoding == "base64" {
                skip("parts", "a multipart is encoded in base64", .partsNotExamined)
            }
        }
        guard let markup, !isAttached || markup == .html || format == nil || format == .html else { return }
        if sizeOctets > content.count {
            skip(
                "text", "a text is too long; only its start was examined", isAttached ? nil : .textNotExamined
            )
        }
        textRoom -= content.count
        addText(content, as: markup, partIndex: index)
    }

    private func addText(_ octets: [UInt8], as markup: Markup, partIndex: Int) {
        let part = view.parts[partIndex]
        var text = TextPart(
            partIndex: partIndex, charset: part.charset, isASCII: octets.isASCII, isAttached: isAttached)
        let label =
            part.charset ?? (markup == .html && !text.isASCII ? HTMLScanner.declaredCharset(octets) : nil)
        let decoded = Charset.decode(octets, label: label)
        if decoded.fault == .unknownCharset { note(.unknownCharset, in: part) }
        if decoded.fault == .invalidOctets, sizeOctets == octets.count { note(.wrongCharset, in: part) }
        if !text.isASCII, part.encoding == nil || part.encoding == "7bit" {
            note(.undeclaredEightBit, in: part)
        }
        text.source = decoded.utf8
        text.isCut = sizeOctets > octets.count
        links.textIndex = view.texts.count
        var anchors: [Range<Int>] = []
        if markup == .html {
            let page = HTMLScanner(text.source)
            (text.visible, text.hidden, text.html) = (page.visible, page.hidden, page.facts)
            links.add(page)
            anchors = page.references.map(\.shown).filter { !$0.isEmpty }
        } else {
            text.visible = text.source
        }
        text.linkRanges = WrittenURLs.ranges(in: text.visible)
        links.add(text.linkRanges, in: text.visible, outside: anchors[...])
        view.texts.append(text)
    }

    /// The defects of an enclosed message are not those of its forwarder.
    private func note(_ defect: MessageDefect, in part: MessagePart) {
        if !part.isEnclosed { view.defects.insert(defect) }
    }

    private func skip(_ what: String, _ reason: String, _ defect: MessageDefect? = nil) {
        let check = SkippedCheck("message.\(what)", reason: reason)
        if !view.skipped.contains(check) { view.skipped.append(check) }
        if let defect { view.defects.insert(defect) }
    }
}
