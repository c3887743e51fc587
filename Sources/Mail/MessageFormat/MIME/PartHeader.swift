/// What the Content- fields of a part say about it (RFC 2045 §5, §6, RFC 2183).
struct PartHeader {
    enum Content: Equatable {
        case multipart(boundary: [UInt8], isDigest: Bool)
        /// A message within the message (RFC 2046 §5.2.1).
        case message
        case leaf(MIMEWalk.LeafKind)
    }

    let content: Content
    let encoding: TransferDecoder.Encoding
    /// It holds a whole message, shown inline or attached, encoded or not.
    let isMessage: Bool
    /// The media type in lower case.
    let typeName: String
    let encodingName: String?
    /// The value of Content-Type, not parsed.
    let typeValue: ArraySlice<UInt8>?
    /// The values of all Content-Disposition fields, and of repeated Content-Type fields.
    let otherValues: [ArraySlice<UInt8>]
    let isTypeBroken: Bool
    let isAmbiguous: Bool

    /// - Parameters:
    ///   - fields: whole lines, folded as they came.
    ///   - isInDigest: in multipart/digest a part is a message unless it says otherwise (RFC 2046 §5.1.5).
    init(_ fields: [UInt8], isInDigest: Bool) {
        var type: String?
        var encodingName: String?
        var (isAttached, isAmbiguous) = (false, false)
        var typeValue: ArraySlice<UInt8>?
        var otherValues: [ArraySlice<UInt8>] = []
        Self.each(fields) { name, value in
            var lexer = FieldLexer(value)
            if name.equalsIgnoringCase("content-type".utf8) {
                let declared = ContentType.name(&lexer)
                if let first = typeValue {
                    otherValues.append(type == nil ? first : value)
                    if declared != type || type?.hasPrefix("multipart/") == true && first != value {
                        isAmbiguous = true
                    }
                }
                if type == nil { (type, typeValue) = (declared, value) }
            } else if name.equalsIgnoringCase("content-transfer-encoding".utf8) {
                if lexer.skipCFWS() { _ = lexer.take(0x22) }
                let declared = String(lowering: lexer.run { $0.isTokenText })
                if let encodingName, encodingName != declared { isAmbiguous = true }
                if Self.encoding(encodingName) == .identity { encodingName = declared }
            } else if name.equalsIgnoringCase("content-disposition".utf8) {
                isAttached = Self.isAttached(value)
                otherValues.append(value)
            }
        }
        encoding = Self.encoding(encodingName)
        let name = type ?? (isInDigest ? "message/rfc822" : "text/plain")
        typeName = name
        isTypeBroken = type == nil && typeValue != nil
        self.encodingName = encodingName
        self.typeValue = typeValue
        self.otherValues = otherValues
        self.isAmbiguous = isAmbiguous
        isMessage = name == "message/rfc822" || name == "message/global"
        // RFC 2045 §6.4 forbids encoding a multipart. Mail programs ignore the field and show the parts.
        if name.hasPrefix("multipart/"),
            let boundary = typeValue.map({ MIMEParameters($0).boundary }),
            !boundary.isEmpty
        {
            content = .multipart(boundary: boundary, isDigest: name == "multipart/digest")
        } else if isMessage, encoding == .identity, !isAttached {
            content = .message
        } else {
            content = .leaf(name.hasPrefix("text/") && !isAttached ? .text : .attachment)
        }
    }

    private static func each(_ fields: [UInt8], _ body: (ArraySlice<UInt8>, ArraySlice<UInt8>) -> Void) {
        var start = 0
        while start < fields.count {
            var end = start
            repeat {
                end = fields.withUnsafeBytes { min(OctetSearch.next(0x0A, in: $0, from: end) + 1, $0.count) }
            } while end < fields.count && fields[end].isBlank
            let field = fields[start..<end]
            if let colon = field.firstIndex(of: 0x3A) {
                var name = field[..<colon]
                while name.last?.isBlank == true { name = name.dropLast() }
                body(name, field[(colon + 1)...])
            }
            start = end
        }
    }

    private static func encoding(_ name: String?) -> TransferDecoder.Encoding {
        name == "base64" ? .base64 : name == "quoted-printable" ? .quotedPrintable : .identity
    }

    /// What has a file's name is a file, however it asks to be shown.
    private static func isAttached(_ value: ArraySlice<UInt8>) -> Bool {
        var lexer = FieldLexer(value)
        guard lexer.skipCFWS() else { return false }
        if lexer.run(while: { $0.isTokenText }).equalsIgnoringCase("attachment".utf8) { return true }
        let wanted = Array("filename".utf8)
        let lower = value.map(\.loweredASCII)
        return lower.indices.contains { lower[$0...].starts(with: wanted) }
    }
}
