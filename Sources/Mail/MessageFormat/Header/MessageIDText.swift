import MailValues

/// A Message-ID as events name it and as people look for it: without its angle brackets, printable, and no longer than
/// any that is in use. Nil: there is none.
package func messageIDText(_ value: ArraySlice<UInt8>) -> String? {
    let inner = value[(value.firstIndex(of: 0x3C).map { $0 + 1 } ?? value.startIndex)...]
    let padded = inner.prefix { $0 != 0x3E }.drop { $0 <= 0x20 }
    guard let last = padded.lastIndex(where: { $0 > 0x20 }) else { return nil }
    let (octets, limit) = (padded[...last], 250)
    let text = String(decoding: octets, as: UTF8.self)
    let isPrintable = octets.count <= limit && octets.allSatisfy { $0 >= 0x20 && $0 < 0x7F }
    return isPrintable ? text : text.printable(limit: limit)
}

package func messageIDText(_ value: String.UTF8View) -> String? { messageIDText(ArraySlice(value)) }

extension HeaderEdit {
    /// The Message-ID of the message, as `messageIDText` has it.
    package var messageID: String? {
        guard hasMessageID, let field = scan.fields.first(where: { $0.name == .messageID }) else {
            return nil
        }
        return messageIDText(firstPiece[field.valueOctets])
    }
}
