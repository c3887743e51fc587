import HTTPMessages
import MailValues

/// The member `content` of a request: a whole message, or the parts to build one from.
struct Content: Sendable {
    private enum Field: Sendable {
        /// A field of a whole message that has no placeholder.
        case verbatim([UInt8])
        case rendered(name: String, Template)
    }

    private static let bodyTypes = [
        ("text_body", "text/plain"), ("amp_html_body", "text/x-amp-html"), ("html_body", "text/html"),
    ]
    /// The message's structure follows from the parts.
    private static let reservedFields = ["mime-version", "content-type", "content-transfer-encoding"]
    private static let textFields = [
        ("MIME-Version", "1.0"), ("Content-Type", "text/plain; charset=utf-8"),
        ("Content-Transfer-Encoding", "8bit"),
    ]
    static let fieldNameOctetsLongest = 76

    private var fields: [Field] = []
    /// Only for a whole message.
    private var body: Template?
    /// The names of the fields of a whole message, in lower case.
    private var names: Set<String> = []
    private var texts: [(type: String, template: Template)] = []
    private var attachments: [(entity: [UInt8], isInline: Bool)] = []

    init(whole text: String, sender: String, isStatic: Bool) throws(RequestError) {
        let message = Entity.withCRLF(
            Array(text.utf8.dropFirst(text.unicodeScalars.first == "\u{FEFF}" ? 3 : 0)))
        var rest = message[...]
        while !rest.isEmpty, rest.first != 0x0D {
            let end = rest.indices.dropLast().first {
                rest[$0] == 0x0A && rest[$0 + 1] != 0x20 && rest[$0 + 1] != 0x09
            }
            let field = rest[..<(end.map { $0 + 1 } ?? rest.endIndex)]
            rest = rest[field.endIndex...]
            let name = String(decoding: field.prefix { $0 != 0x3A }, as: UTF8.self)
            guard field.contains(0x3A), Self.isFieldName(name) else {
                throw RequestError(422, "`content` must be header fields, an empty line, and the body")
            }
            names.insert(name.lowercased())
            let value = field.dropFirst(name.utf8.count + 1).filter { $0 != 0x0D && $0 != 0x0A }
            let template = try Template(value, isStatic: isStatic, at: "content")
            let lineEnd: [UInt8] = field.last == 0x0A ? [] : [0x0D, 0x0A]
            fields.append(
                template.hasPlaceholders ? .rendered(name: name, template) : .verbatim(field + lineEnd))
        }
        guard !fields.isEmpty else { throw RequestError(422, "`content` has no header fields") }
        if !names.contains("from") {
            guard !sender.isEmpty else { throw RequestError(422, "`content` has no From field") }
            fields.append(
                .rendered(name: "From", Template([.init(octets: Array(sender.utf8), source: .address)])))
        }
        body = try Template(Array(rest.dropFirst(2)), isStatic: isStatic, at: "content")
    }

    init(parts request: Members, sender: String, isStatic: Bool) throws(RequestError) {
        let members = try request.object(
            "content",
            known: ["from", "reply_to", "subject", "headers", "attachments"] + Self.bodyTypes.map(\.0))
        try readFields(members, sender: sender, isStatic: isStatic)
        for (name, type) in Self.bodyTypes {
            guard let text = try members.text(name) else { continue }
            texts.append((type, try Template(Array(text.utf8), isStatic: isStatic, at: members.place(name))))
        }
        let known = ["data", "base64", "content_type", "content_id", "file_name"]
        attachments = try members.objects("attachments", known: known).map(Entity.attachment)
        guard !texts.isEmpty || !attachments.isEmpty else {
            throw request.error("content", "needs `text_body`, `html_body` or an attachment")
        }
    }

    private mutating func readFields(_ members: Members, sender: String, isStatic: Bool) throws(RequestError)
    {
        var named: [(name: String, template: Template)] = []
        func has(_ name: String) -> Bool { named.contains { $0.name.lowercased() == name } }
        for (key, name) in [("from", "From"), ("reply_to", "Reply-To")] where members[key] != nil {
            let author = try members.object(key, known: ["email", "name"])
            guard let address = Address(try author.requiredText("email")) else {
                throw author.error("email", "is not a mail address")
            }
            let shown = try Template(
                Array((try author.text("name") ?? "").utf8), isStatic: isStatic, at: author.place("name"),
                source: .value)
            named.append((name, shown.asName(of: address.headerText)))
        }
        if let subject = try members.text("subject") {
            let place = members.place("subject")
            named.append(
                ("Subject", try Template(Array(subject.utf8), isStatic: isStatic, at: place, source: .value)))
        }
        let (headers, given) = (
            try members.object("headers", known: nil), Set(named.map { $0.name.lowercased() })
        )
        for name in headers.names {
            guard Self.isFieldName(name) else {
                throw headers.error(name, "is not a valid name of a header field")
            }
            guard !Self.reservedFields.contains(name.lowercased()), !given.contains(name.lowercased()) else {
                throw headers.error(name, "is already set by the other fields of `content`")
            }
            let value = Array(try headers.requiredText(name).utf8)
            named.append((name, try Template(value, isStatic: isStatic, at: headers.place(name))))
        }
        if !has("from") {
            guard !sender.isEmpty else { throw members.error("from", "is missing") }
            named.append(("From", Template([.init(octets: Array(sender.utf8), source: .address)])))
        }
        if !has("to") {
            named.append(("To", try Template(Array("{{to_header}}".utf8), isStatic: false, at: "")))
        }
        fields = named.map { .rendered(name: $0, $1) }
    }

    /// RFC 5322 §3.6.8, and no placeholder.
    private static func isFieldName(_ name: String) -> Bool {
        (1...fieldNameOctetsLongest).contains(name.utf8.count)
            && name.utf8.allSatisfy { (0x21..<0x7F).contains($0) && $0 != 0x3A && $0 != 0x7B }
    }

    /// The header section and the rest. All lines end with CRLF.
    func message(with variables: inout Variables) throws(RecipientError) -> (header: [UInt8], rest: [UInt8]) {
        var header: [UInt8] = []
        for field in fields {
            switch field {
            case .verbatim(let octets): header += octets
            case .rendered(let name, let template):
                header += try HeaderText.field(name, template.pieces(with: &variables))
            }
        }
        guard let body else {
            let entity = try entity(with: &variables)
            // A soft line break ends the last line without changing the text.
            return (
                header + "MIME-Version: 1.0\r\n".utf8, entity.last == 0x0A ? entity : entity + "=\r\n".utf8
            )
        }
        let text = [0x0D, 0x0A] + Entity.withCRLF(try body.pieces(with: &variables).flatMap(\.octets))
        if !names.contains("content-type"), text.contains(where: { $0 >= 0x80 }) {
            // RFC 2045 §5.2: without Content-Type the text would count as ASCII.
            for (name, value) in Self.textFields where !names.contains(name.lowercased()) {
                header += "\(name): \(value)\r\n".utf8
            }
        }
        return (header, text.last == 0x0A ? text : text + [0x0D, 0x0A])
    }

    private func entity(with variables: inout Variables) throws(RecipientError) -> [UInt8] {
        var alternatives: [[UInt8]] = []
        for (type, template) in texts {
            let text = try template.pieces(with: &variables).flatMap {
                type == "text/plain" || $0.source == .literal
                    ? $0.octets : $0.octets.flatMap(Self.escapedForHTML)
            }
            alternatives.append(Entity.text(text, type: type))
        }
        let shown = texts.isEmpty ? [] : [Entity.multipart("alternative", alternatives)]
        let related = shown + attachments.filter(\.isInline).map(\.entity)
        let first = related.isEmpty ? [] : [Entity.multipart("related", related)]
        return Entity.multipart("mixed", first + attachments.filter { !$0.isInline }.map(\.entity))
    }

    private static func escapedForHTML(_ octet: UInt8) -> [UInt8] {
        "&<>\"'".utf8.contains(octet) ? Array("&#\(octet);".utf8) : [octet]
    }
}
