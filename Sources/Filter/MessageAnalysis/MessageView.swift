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
    package internal(set) var replyTo: [NamedAddress] = []
    /// The text that a mail program shows as the body, and attached plain text and HTML.
    package internal(set) var texts: [TextPart] = []
    /// The links of all texts. A link that is repeated with the same shown text is listed once.
    package internal(set) var links: [Link] = []
    /// The web links in QR codes and PDFs. They are empty until the filter has inspected the files.
    package internal(set) var fileLinks: [Link] = []
    /// The start of the text of attached documents.
    package internal(set) var fileTexts: [[UInt8]] = []
    /// Every MIME part, also multiparts and the parts of enclosed messages. The first is the message itself.
    package internal(set) var parts: [MessagePart] = []
    package internal(set) var defects: Set<MessageDefect> = []
    /// The limits that the message exceeds, and what was not examined because of them.
    package internal(set) var skipped: [SkippedCheck] = []
    package internal(set) var sizeOctets = 0
    /// The content of the last part, if the header section has packed files. A walk does not find that part.
    var strayBody: [UInt8]?
    package private(set) var octets: MessageOctets

    package init(_ octets: MessageOctets) {
        self.octets = octets
        self = ViewBuilder(self).build()
    }

    /// The first field of this name, which must be in lower case.
    package func field(_ name: String) -> MessageField? {
        fields.indices.first { fields[$0].name == name }.map { fields[$0] }
    }

    // These parse their fields on each access.
    package var to: [NamedAddress] { addresses(in: "to") }

    package func addresses(in name: String) -> [NamedAddress] {
        var found: [NamedAddress] = []
        for index in fields.indices where fields[index].name == name {
            found += NamedAddress.list(
                fields[index].raw.prefix(ViewLimits.fieldOctetsLongest),
                limit: ViewLimits.addressesMost - found.count)
        }
        return found
    }

    /// Nil if the Date field is missing or malformed.
    package var date: Timestamp? { field("date").flatMap { MailDate.parse($0.raw) } }

    /// The first of `hops`, without parsing the others.
    package var newestHop: ReceivedHop? {
        field("received").map { ReceivedHop(parsing: $0.raw.prefix(ViewLimits.fieldOctetsLongest)) }
    }

    /// The Received fields, newest first.
    package var hops: [ReceivedHop] {
        fields.indices.filter { fields[$0].name == "received" }.prefix(ViewLimits.hopsMost).map {
            ReceivedHop(parsing: fields[$0].raw.prefix(ViewLimits.fieldOctetsLongest))
        }
    }
}
