import Charsets

extension MessageView {
    /// The text of a field for people to read. Undeclared 8-bit text is read in the charset of the body.
    package func displayText(of name: String) -> String? {
        field(name).map { field in
            let raw = Array(field.raw.prefix(ViewLimits.fieldOctetsLongest))
            let converted = Charset.undeclared(raw) { texts.lazy.compactMap(\.charset).first }
            return String(decoding: MessageField.decode(converted[...]), as: UTF8.self)
        }
    }
}
