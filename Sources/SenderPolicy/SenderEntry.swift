/// An operator's decision to allow or block a sender, for all recipients or for some.
package struct SenderEntry: Sendable, Hashable, LosslessStringConvertible {
    package enum Kind: String, Sendable { case allow, block }

    package let kind: Kind
    package let sender: AddressScope
    /// Nil means all recipients.
    package let recipient: AddressScope?

    package init(_ kind: Kind, sender: AddressScope, recipient: AddressScope?) {
        self.kind = kind
        self.sender = sender
        self.recipient = recipient
    }

    /// Reads the stored form: `allow example.org` or `block anna@example.org to example.net`.
    package init?(_ description: String) {
        let words = description.utf8.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
        let recipient = words.count == 4 && words[2] == "to" ? AddressScope(words[3]) : nil
        guard words.count == 2 || recipient != nil, let kind = Kind(rawValue: words[0]),
            let sender = AddressScope(words[1])
        else { return nil }
        self.init(kind, sender: sender, recipient: recipient)
    }

    package var description: String { "\(kind.rawValue) \(sender)" + (recipient.map { " to \($0)" } ?? "") }

    /// If several entries match, the narrowest recipient wins, then the narrowest sender, then a block.
    var precedence: (Int, Int, Int) {
        (recipient?.narrowness ?? 0, sender.narrowness, kind == .block ? 1 : 0)
    }
}
