import Charsets
import MailValues
import MessageFormat

/// A decoded text/plain or text/html part. It keeps its charset and its encoding if the notices fit into them.
struct TextPart {
    private static let encodings: Set<String?> = [
        nil, "", "7bit", "8bit", "binary", "quoted-printable", "base64",
    ]
    /// The starts of the charset names in which ASCII text has other octets or another meaning.
    private static let wideCharsets = [
        "utf-16", "utf-32", "utf-7", "utf16", "utf32", "utf7", "ucs", "unicode",
    ]
    /// They give a line of 76 letters (RFC 2045 §6.8).
    private static let base64LineOctets = 57

    private(set) var fields: FieldList
    private(set) var isChanged = false
    private var text: [UInt8]
    private var charset: String?
    private var encoding: String?
    private let facts: MIMEPart

    private var isHTML: Bool { facts.type == "text/html" }

    /// Nil if mail programs could read the part in different ways.
    init?(_ facts: MIMEPart, fields: FieldList, content: [UInt8]) {
        guard Self.encodings.contains(facts.encoding), !facts.isAmbiguous, !facts.isHeaderCut,
            let text = Self.decoded(content, facts)
        else { return nil }
        (self.facts, self.fields, self.text) = (facts, fields, text)
        (charset, encoding) = (facts.parameters().charset, facts.encoding)
        let hasMark = text.starts(with: [0xFF, 0xFE]) || text.starts(with: [0xFE, 0xFF])
        let name = charset ?? ""
        if hasMark || Self.wideCharsets.contains(where: name.hasPrefix) {
            guard !name.contains("32"), convertToUTF8() else { return nil }
        }
    }

    /// The armor lines of RFC 9580.
    var hasInlinePGP: Bool {
        ["SIGNED MESSAGE", "MESSAGE"].contains { text.hasLine(startingWith: "-----BEGIN PGP \($0)-----") }
    }

    var hasUUEncodedFile: Bool { text.hasLine(startingWith: "begin 6") && text.hasLine(startingWith: "end") }

    var letters: Letters {
        let utf8 = Charset.decode(text, label: charset).utf8
        return isHTML ? Letters(html: utf8) : Letters(text: utf8)
    }

    func contains(_ notice: Notice) -> Bool { notice.letters.contains(where: letters.contains) }

    /// False if the notice needs UTF-8, and the text cannot be converted without loss.
    mutating func add(_ notice: Notice) -> Bool {
        guard isHTML || notice.text.isASCII || charset == "utf-8" || convertToUTF8() else { return false }
        if isHTML { addHTML(notice) } else { addText(notice) }
        fields.remove { $0 == "content-md5" || $0 == "content-length" }
        isChanged = true
        return true
    }

    mutating func remove(_ notice: Notice) {
        let copies = isHTML ? notice.copies(inHTML: text) : notice.copies(inText: text)
        if !copies.isEmpty { (text, isChanged) = (text.replacing(ranges: copies, by: ""), true) }
    }

    /// - Parameter endsLine: no line end follows the content.
    func encoded(endsLine: Bool) -> [UInt8] {
        var octets: [UInt8] = []
        switch encoding {
        case "base64":
            for start in stride(from: 0, to: text.count, by: Self.base64LineOctets) {
                octets += Base64.encode(text[start...].prefix(Self.base64LineOctets)) + lineEnd
            }
        case "quoted-printable":
            octets.append(quotedPrintable: text, escapingHyphens: true)
            if endsLine, octets.last != 0x0A { octets += "=\r\n".utf8 }
        default: octets = endsLine && text.last != 0x0A ? text + lineEnd : text
        }
        return octets
    }

    private mutating func addHTML(_ notice: Notice) {
        requireEncoding()
        if notice.kind == .banner {
            // The empty element keeps apart what the filter saw apart.
            text = text.replacing(ranges: notice.copies(inHTML: text), by: "<div></div>")
        }
        let place = notice.kind == .banner ? HTMLTokens(text).contentStart : HTMLTokens(text).contentEnd
        // RFC 1468: after ESC $, a `<` is half of a letter.
        let isInLetter = text[..<place].lastIndex(of: 0x1B).map { text[($0 + 1)...].first == 0x24 } ?? false
        text.insert(contentsOf: notice.html, at: isInLetter ? text.count : place)
    }

    private mutating func addText(_ notice: Notice) {
        let hasLongLine = notice.text.lines.contains { $0.count > HeaderEdit.lineOctetsLongest }
        // The sender chose the boundary. It may equal a line of the notice, or follow the byte order mark.
        let mayDelimit = facts.depth > 0 && (notice.text.hasLine(startingWith: "--") || text.markOctets > 0)
        if !notice.text.isASCII || hasLongLine || mayDelimit { requireEncoding() }
        if notice.kind == .banner {
            text = text.replacing(ranges: notice.copies(inText: text), by: "")
            text.insert(contentsOf: notice.text + lineEnd, at: text.markOctets)
        } else {
            if !text.isEmpty, text.last != 0x0A { text += lineEnd }
            text += lineEnd + notice.text
        }
    }

    /// A message of 7 bits stays one, and no line becomes too long.
    private mutating func requireEncoding() {
        guard encoding != "base64", encoding != "quoted-printable" else { return }
        encoding = "quoted-printable"
        fields.set("Content-Transfer-Encoding", text: "quoted-printable")
    }

    private mutating func convertToUTF8() -> Bool {
        let converted = Charset.decode(text, label: charset)
        // The recipient's program may guess an undeclared charset better than we can.
        let isUndeclared = charset.map { $0.contains("ascii") || $0.contains("unknown") } ?? true
        let isKnown = isUndeclared ? converted.utf8 == text && !text.contains(0x1B) : converted.fault == nil
        guard isKnown else { return false }
        // In Windows-1252, `decode` takes for UTF-8 whatever looks like it. That is right only if all of the text does.
        let isWestern = converted.utf8 != text && converted.utf8 == Charset.guess(text)
        (text, charset) = (isWestern ? text.flatMap { Charset.western($0).utf8 } : converted.utf8, "utf-8")
        var type = "\(facts.type); charset=utf-8"
        let parameters = fields["content-type"].flatMap(ContentType.init)?.parameters ?? [:]
        // RFC 3676 §4: these are the other parameters that decide how the text is shown.
        for (name, value) in [("format", "flowed"), ("delsp", "yes")]
        where parameters[name]?.lowercased() == value {
            type += "; \(name)=\(value)"
        }
        fields.set("Content-Type", text: type)
        requireEncoding()
        return true
    }

    private static func decoded(_ content: [UInt8], _ facts: MIMEPart) -> [UInt8]? {
        switch facts.encoding {
        case "base64":
            // Some lists append their footer as plain text, which would be lost.
            let rest = content.drop { $0.isLetterOrDigit || $0.isSpace || $0 == 0x2B || $0 == 0x2F }
            return rest.allSatisfy { $0 == 0x3D || $0.isSpace } ? facts.decoded(content + [0x3D]) : nil
        case "quoted-printable":
            // RFC 2045 §6.7: white space may follow a soft line break, and the last one has lost its CRLF.
            let padded = content.lines.compactMap { line -> Range<Int>? in
                guard let last = content[line].lastIndex(where: { !$0.isSpace }), content[last] == 0x3D,
                    content[(last + 1)...].first != 0x0D
                else { return nil }
                return (last + 1)..<line.upperBound
            }
            return facts.decoded(content.replacing(ranges: padded, by: "\r\n"))
        default: return content
        }
    }
}
