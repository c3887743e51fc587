/// What the header of one MIME part declares. The sender chose all of it: a file name may contain any character.
///
/// Parameters are parsed on each access, so a walk that does not read them does not pay for them.
package struct MIMEPart: Sendable {
    let header: PartHeader
    /// The number of multiparts around this part.
    package let depth: Int
    /// The Content- fields exceed `MIMEWalk.Limits.fieldOctets`, so type, encoding and file name may be missing.
    package let isHeaderCut: Bool

    /// The media type in lower case, or the default if none is declared (RFC 2045 §5.2).
    package var type: String { header.typeName }

    /// Nil for a part that contains other parts.
    package var leafKind: MIMEWalk.LeafKind? {
        if case .leaf(let kind) = header.content { kind } else { nil }
    }

    /// In lower case; nil if none is declared.
    package var charset: String? { header.typeValue.flatMap { MIMEParameters($0)["charset"] }?.lowercased() }

    /// The decoded `filename` of Content-Disposition (RFC 2183 §2.3), or else the `name` of Content-Type.
    package var fileName: String? {
        header.dispositionValue.flatMap { MIMEParameters($0)["filename"] }
            ?? header.typeValue.flatMap { MIMEParameters($0)["name"] }
    }
}
