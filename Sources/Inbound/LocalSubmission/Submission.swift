package import MailValues
package import SMTPProtocol

/// A local message with its envelope, on its way to the node.
///
/// In the spool it is a text file: a line with the version, one line for each value, a blank line, and the message.
package struct Submission: Sendable, Equatable {
    package typealias Recipient = OutboundTransaction.Recipient

    package struct FormatError: Error, Sendable, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// The content, and room for the envelope.
    package static let octetLimit = MessageInput.octetLimit + (4 << 20)
    private static let firstLine = "chappe-spool 1"

    /// Nil: the user who submitted the message.
    package var sender: ReversePath?
    package var recipients: [Recipient]
    package var dsnReturn: MailCommand.Return?
    package var envelopeID: String?
    package var content: [UInt8]
    /// In a file that the node has written again: the owner of the first file.
    package var user: UInt32?

    package init(
        sender: ReversePath?, recipients: [Recipient], dsnReturn: MailCommand.Return? = nil,
        envelopeID: String? = nil, content: [UInt8]
    ) {
        (self.sender, self.recipients, self.content) = (sender, recipients, content)
        (self.dsnReturn, self.envelopeID) = (dsnReturn, envelopeID)
    }

    package func transaction(from sender: ReversePath, to recipients: [Recipient]) -> OutboundTransaction {
        OutboundTransaction(
            reversePath: sender, recipients: recipients, sizeOctets: content.count,
            body: content.contains { $0 >= 0x80 } ? .eightBitMIME : nil,
            smtpUTF8: sender.mailbox?.isASCII == false || recipients.contains { !$0.mailbox.isASCII },
            dsnReturn: dsnReturn, dsnEnvelopeID: envelopeID)
    }

    // MARK: Stored form

    package var octets: [UInt8] {
        var lines = [Self.firstLine]
        if let user { lines.append("user \(user)") }
        if let sender { lines.append("from \(sender)") }
        if let dsnReturn { lines.append("return \(dsnReturn.rawValue)") }
        if let envelopeID { lines.append("id \(Self.escaped(envelopeID))") }
        for recipient in recipients {
            lines.append("to \(recipient.mailbox)")
            if let notify = recipient.notify { lines.append("notify \(notify.rawValue)") }
            if let original = recipient.originalRecipient {
                lines.append("original \(Self.escaped(original))")
            }
        }
        return Array((lines.joined(separator: "\n") + "\n\n").utf8) + content
    }

    /// Any local user can write such a file.
    package init(octets: [UInt8]) throws(FormatError) {
        let start = Array((Self.firstLine + "\n").utf8)
        guard octets.starts(with: start) else {
            throw FormatError(description: "it is no spool file, or one of a newer version")
        }
        self.init(sender: nil, recipients: [], content: [])
        var rest = octets.dropFirst(start.count)
        while rest.first != 0x0A {  // ends: the rest grows shorter
            guard let end = rest.firstIndex(of: 0x0A), let space = rest[..<end].firstIndex(of: 0x20),
                let value = String(validating: rest[(space + 1)..<end], as: UTF8.self),
                take(String(decoding: rest[..<space], as: UTF8.self), value)
            else { throw FormatError(description: "its envelope is malformed") }
            rest = rest[(end + 1)...]
        }
        guard !recipients.isEmpty else { throw FormatError(description: "it has no recipient") }
        content = Array(rest.dropFirst())
    }

    private mutating func take(_ name: String, _ value: String) -> Bool {
        func set<Value>(_ place: inout Value?, _ value: Value?) -> Bool {
            place = value
            return value != nil
        }
        let last = recipients.count - 1
        switch name {
        case "user": return set(&user, UInt32(value))
        case "from":
            return set(&sender, value.isEmpty ? .null : LocalMessage.mailbox(value).map { .mailbox($0) })
        case "return": return set(&dsnReturn, UInt8(value).flatMap { MailCommand.Return(rawValue: $0) })
        case "id": return set(&envelopeID, Self.unescaped(value))
        case "to":
            guard let mailbox = LocalMessage.mailbox(value) else { return false }
            recipients.append(Recipient(mailbox: mailbox))
            return true
        case "notify" where last >= 0:
            return set(&recipients[last].notify, UInt8(value).map { DSNNotify(rawValue: $0) })
        case "original" where last >= 0:
            return set(&recipients[last].originalRecipient, Self.unescaped(value))
        default: return false
        }
    }

    /// These texts can have any character, so they are stored as the decimal values of their octets.
    private static func escaped(_ text: String) -> String {
        text.utf8.map { String($0) }.joined(separator: ",")
    }

    private static func unescaped(_ text: String) -> String? {
        let words = text.split(separator: ",")
        let octets = words.compactMap { UInt8($0) }
        return octets.count == words.count ? String(validating: octets, as: UTF8.self) : nil
    }
}
