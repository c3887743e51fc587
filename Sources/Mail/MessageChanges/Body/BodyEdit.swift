import FilterValues
import MessageFormat

/// A notice and the rule that adds it.
struct Addition {
    let rule: String
    let notice: Notice

    static func all(of change: Change) -> [Addition] {
        [change.banner, change.disclaimer].compactMap { $0.map { Addition(rule: change.name, notice: $0) } }
    }

    func step(_ result: String) -> String { "\(rule): \(notice.kind.rawValue) \(result)" }
}

/// Adds notices to the texts of a message. If a text cannot take them, they become parts of their own.
struct BodyEdit {
    private typealias Piece = (part: Outline.Part, text: TextPart)

    /// The encoded texts of one message that are edited in memory.
    static let textOctetsMost = 8 << 20

    private(set) var fields: FieldList
    private(set) var steps: [String] = []
    private var body: SplicedBody
    private let additions: [Addition]

    var newBody: SplicedBody? { body.isChanged ? body : nil }

    /// Nil if a piece cannot be read.
    init?(_ fields: FieldList, _ octets: MessageOctets, _ additions: [Addition], boundary: String) {
        guard let outline = Outline(header: fields.head + fields.section, body: octets) else { return nil }
        (self.fields, self.additions, body) = (fields, additions, outline.body)
        let parts = outline.mainParts()
        guard let texts = texts(of: parts) else { return nil }
        let type = outline.parts.first?.facts.type
        let isReadable = !texts.isEmpty && texts.count == parts.count && !outline.exceedsLimits
        if parts.contains(where: \.isSignedOrEncrypted) || texts.contains(where: \.hasInlinePGP) {
            noteForAll("not added: the message is signed or encrypted")
        } else if outline.parts.contains(where: isInvitation) {
            noteForAll("not added: the message is a calendar invitation")
        } else if fields["mime-version"] == nil, additions.contains(where: { !$0.notice.text.isASCII }),
            texts.contains(where: \.hasUUEncodedFile)
        {
            noteForAll("not added: it needs MIME, in which mail programs do not find the uuencoded file")
        } else if isReadable, let edited = withNotices(pieces(of: parts, texts, in: outline)) {
            for (part, text) in edited.joined() where text.isChanged { replace(part, with: text) }
        } else if type == "multipart/report" || type == "message/partial" {
            noteForAll("not added: programs must be able to read this type of message")
        } else {
            wrap(boundary: boundary)
            noteForAll("added as a separate part: the message has no text that can be changed safely")
        }
        guard body.isChanged else { return }
        if self.fields != fields, fields["mime-version"] == nil {
            self.fields.set("MIME-Version", text: "1.0")
        }
        self.fields.remove { $0 == "content-length" }
    }

    /// Takes the notices out again. Nil if a piece cannot be read.
    init?(_ fields: FieldList, _ octets: MessageOctets, removing additions: [Addition]) {
        guard let outline = Outline(header: fields.section, body: octets) else { return nil }
        (self.fields, self.additions, body) = (fields, additions, outline.body)
        for part in outline.mainParts().flatMap({ [$0] + outline.continuations(of: $0) }) {
            guard var text = texts(of: [part])?.first else { continue }
            for addition in additions { text.remove(addition.notice) }
            if text.isChanged { replace(part, with: text) }
        }
    }

    /// A ticket or a booking only attaches its date, as a file without a method or with PUBLISH.
    private func isInvitation(_ part: Outline.Part) -> Bool {
        guard part.facts.type == "text/calendar" else { return false }
        guard part.facts.depth > 0, !part.facts.parameters().fileNames.isEmpty,
            part.header.count <= HeaderLimits().sectionOctets, let header = body.read(part.header)
        else { return true }
        let method = FieldList(header)["content-type"].flatMap(ContentType.init)?.parameters["method"]
        return method != nil && method?.lowercased() != "publish"
    }

    private mutating func noteForAll(_ result: String) { steps = additions.map { $0.step(result) } }

    /// Leaves out the parts that cannot be edited. Nil if a piece cannot be read.
    private func texts(of parts: [Outline.Part]) -> [TextPart]? {
        guard Self.fitInMemory(parts) else { return [] }
        var texts: [TextPart] = []
        for part in parts where !part.isSignedOrEncrypted && part.header.count <= HeaderLimits().sectionOctets
        {
            guard let header = body.read(part.header), let content = body.read(part.content) else {
                return nil
            }
            let own = part.facts.depth == 0 ? fields : FieldList(header)
            // Otherwise the header has lines that are not fields.
            guard part.facts.depth == 0 || own.section == header else { continue }
            if let text = TextPart(part.facts, fields: own, content: content) { texts.append(text) }
        }
        return texts
    }

    /// For each alternative, its first text and the later ones that have words.
    ///
    /// Outlook shows the later ones as attachments, so an empty one after the last file must not get the disclaimer.
    private func pieces(of parts: [Outline.Part], _ firsts: [TextPart], in outline: Outline) -> [[Piece]] {
        let later = parts.map(outline.continuations)
        let needsLater = !additions(.disclaimer).isEmpty && Self.fitInMemory(parts + later.joined())
        return parts.indices.map { index in
            var pieces: [Piece] = [(parts[index], firsts[index])]
            for part in later[index] where needsLater {
                guard let text = texts(of: [part])?.first else { continue }
                if text.letters.isRecognisable, !text.hasInlinePGP { pieces.append((part, text)) }
            }
            return pieces
        }
    }

    private static func fitInMemory(_ parts: [Outline.Part]) -> Bool {
        parts.reduce(0) { $0 + $1.header.count + $1.content.count } <= textOctetsMost
    }

    /// Nil unless all alternatives can take all notices, because the recipient may see any of them.
    private mutating func withNotices(_ originals: [[Piece]]) -> [[Piece]]? {
        var texts = originals
        for addition in additions(.banner).reversed() + additions(.disclaimer) {
            let notice = addition.notice
            let lacking = texts.indices.filter { index in
                notice.kind == .banner || !texts[index].contains { $0.text.contains(notice) }
            }
            for index in lacking {
                let place = notice.kind == .banner ? 0 : texts[index].count - 1
                guard texts[index][place].text.add(notice) else { return nil }
            }
            steps.append(addition.step(lacking.isEmpty ? "not added: the text already has it" : "added"))
        }
        return texts
    }

    private func additions(_ kind: Notice.Kind) -> [Addition] { additions.filter { $0.notice.kind == kind } }

    private mutating func replace(_ part: Outline.Part, with text: TextPart) {
        if part.facts.depth == 0 {
            fields = text.fields
        } else {
            body.replace(part.header, with: text.fields.section)
        }
        // After an empty part, the delimiter may follow the header at once.
        let endsLine = part.content.isEmpty || part.content.upperBound == body.originalOctets
        body.replace(part.content, with: text.encoded(endsLine: endsLine))
    }

    /// Puts the unchanged content between the notices in a multipart/mixed (RFC 2046 §5.1.3).
    private mutating func wrap(boundary: String) {
        func part(_ kind: Notice.Kind) -> [UInt8] {
            let text = Array(additions(kind).map(\.notice.text).joined(separator: lineEnd))
            guard !text.isEmpty else { return [] }
            var octets = Array("--\(boundary)\r\nContent-Type: text/plain; charset=utf-8\r\n".utf8)
            octets +=
                "Content-Transfer-Encoding: quoted-printable\r\nContent-Disposition: inline\r\n\r\n".utf8
            octets.append(quotedPrintable: text, escapingHyphens: true)
            return octets + lineEnd
        }
        let encoding = String(lowering: unfolded(fields["content-transfer-encoding"] ?? [])[...])
        let inner = fields.remove { $0.hasPrefix("content-") }
        fields.set("Content-Type", text: "multipart/mixed; boundary=\"\(boundary)\"")
        // RFC 2045 §6.4
        if encoding == "8bit" || encoding == "binary" {
            fields.set("Content-Transfer-Encoding", text: encoding)
        }
        let start = [part(.banner), Array("--\(boundary)\r\n".utf8), inner, lineEnd]
        let end = [lineEnd, part(.disclaimer), Array("--\(boundary)--\r\n".utf8)]
        body.replace(0..<0, with: start.flatMap { $0 })
        body.replace(body.originalOctets..<body.originalOctets, with: end.flatMap { $0 })
    }
}
