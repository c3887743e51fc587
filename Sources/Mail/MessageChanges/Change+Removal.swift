import FilterValues

extension [Change] {
    /// A delivered message without the subject tags, banners and disclaimers of these changes.
    ///
    /// It has the words of the original, but may have other encodings.
    package func removingTexts(from message: [UInt8]) -> [UInt8] {
        // A saved message may begin with the separator line of an mbox file.
        let octets =
            message.starts(with: "From ".utf8) ? [UInt8](message.drop { $0 != 0x0A }.dropFirst()) : message
        var fields = FieldList(octets)
        // Otherwise the header has lines that are not fields.
        guard fields.section.elementsEqual(octets.prefix(fields.bodyStart)) else { return message }
        for tag in compactMap(\.subjectTag) { fields.untagSubject(tag) }
        let body = MessageOctets([UInt8](octets.dropFirst(fields.bodyStart)))
        guard let edit = BodyEdit(fields, body, removing: flatMap(Addition.all)) else { return message }
        let new = edit.newBody?.octets ?? body
        return edit.fields.section + (0..<new.pieceCount).flatMap { new.piece($0) ?? [] }
    }
}
