/// What the header of one MIME part declares. The sender chose all of it: a file name may contain any character.
///
/// Parameters are parsed on each access, so a walk that does not read them does not pay for them.
package struct MIMEPart: Sendable {
    let header: PartHeader
    /// The number of multiparts around this part.
    package let depth: Int
    /// The Content- fields exceed `MIMEWalk.Limits.fieldOctets`, so type, encoding and file name may be missing.
    package let isHeaderCut: Bool
    /// The header is that of the message or of an enclosed message.
    package let isTopOfMessage: Bool

    /// The media type in lower case, or the default if none is declared (RFC 2045 §5.2).
    package var type: String { header.typeName }

    /// Nil for a part that contains other parts.
    package var leafKind: MIMEWalk.LeafKind? {
        if case .leaf(let kind) = header.content { kind } else { nil }
    }

    /// The transfer encoding in lower case; nil if none is declared.
    package var encoding: String? { header.encodingName }
    /// The part contains a message. If that is attached or encoded, the part is a leaf.
    package var isMessage: Bool { header.isMessage }
    package var isTypeBroken: Bool { header.isTypeBroken }
    /// The header declares two different types, boundaries or transfer encodings.
    package var isAmbiguous: Bool { header.isAmbiguous }

    /// The whole content of a leaf without its transfer encoding.
    package func decoded(_ content: [UInt8]) -> [UInt8] {
        var (decoder, octets) = (TransferDecoder(header.encoding), [UInt8]())
        content.withUnsafeBytes { decoder.decode($0) { octets += $0 } }
        decoder.finish { octets += $0 }
        return octets
    }

    /// The charset in lower case, and every file name, because mail programs differ in which one they use.
    ///
    /// The `filename` of Content-Disposition (RFC 2183 §2.3) comes before the `name` of Content-Type.
    package func parameters(
        convert: EncodedWords.Conversion = { octets, _ in octets }
    ) -> (charset: String?, fileNames: [String]) {
        var names = header.otherValues.map(MIMEParameters.init).compactMap {
            $0.text("filename", convert: convert) ?? $0.text("name", convert: convert)
        }
        let ofType = header.typeValue.map(MIMEParameters.init)
        if let name = ofType?.text("name", convert: convert), !names.contains(name) { names.append(name) }
        return (ofType?.text("charset").map { String(lowering: ArraySlice($0.utf8)) }, names)
    }
}
