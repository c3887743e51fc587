import MailValues

/// A Message-ID as events name it and as people look for it: without its angle brackets, printable, and no longer than
/// any that is in use. Nil: there is none.
package func messageIDText(_ value: some Collection<UInt8>) -> String? {
    let inner = value.firstIndex(of: 0x3C).map { value[$0...].dropFirst() } ?? value[...]
    var text = inner.prefix { $0 != 0x3E }.drop { $0 <= 0x20 }
    while let last = text.suffix(1).first, last <= 0x20 { text = text.dropLast() }
    return text.isEmpty ? nil : String(decoding: text, as: UTF8.self).printable(limit: 250)
}

extension HeaderEdit {
    /// The Message-ID of the message, as `messageIDText` has it.
    package var messageID: String? {
        guard hasMessageID, let field = scan.fields.first(where: { $0.name == .messageID }) else {
            return nil
        }
        return messageIDText(firstPiece[field.valueOctets])
    }
}
