package import FilterValues
package import MailValues

/// What all checks see of one message.
///
/// The sender chose all of it: any text may contain control characters. Lists are in the order of the message.
package struct MessageView: Sendable {
    /// The header section as it was sent, without an mbox "From " line.
    package internal(set) var rawHeader: [UInt8] = []
    package internal(set) var fields: [MessageField] = []
    /// Decoded; nil if the field is missing.
    package internal(set) var subject: String?
    /// The addresses in all From fields.
    package internal(set) var from: [NamedAddress] = []
    /// The text that a mail program shows as the body, and attached plain text and HTML.
    package internal(set) var texts: [TextPart] = []
    /// The links of all texts. A link that is repeated with the same shown text is listed once.
    package internal(set) var links: [Link] = []
    /// Every MIME part, also multiparts and the parts of enclosed messages. The first is the message itself.
    package internal(set) var parts: [MessagePart] = []
    package internal(set) var defects: Set<MessageDefect> = []
    /// The limits that the message exceeds, and what was not examined because of them.
    package internal(set) var skipped: [SkippedCheck] = []
    package internal(set) var sizeOctets = 0

    package init(_ octets: MessageOctets) {}

    /// The first field of this name, which must be in lower case.
    package func field(_ name: String) -> MessageField? { fields.first { $0.name == name } }

    // These parse their fields on each access.
    package var replyTo: [NamedAddress] { addresses(in: "reply-to") }
    package var to: [NamedAddress] { addresses(in: "to") }
    package func addresses(in name: String) -> [NamedAddress] { [] }
    /// Nil if the Date field is missing or malformed.
    package var date: Timestamp? { nil }
    /// The Received fields, newest first.
    package var hops: [ReceivedHop] { [] }

    /// The decoded content of these parts, by index. It reads the message again, so ask for all parts in one call.
    package func contents(ofParts indices: Set<Int>, octetsMost: Int) -> [Int: [UInt8]] { [:] }

    /// The SHA-256 of the decoded content of each part that `isFile`, by index. It reads the message again.
    package func fileDigests() -> [Int: [UInt8]] { [:] }
}
