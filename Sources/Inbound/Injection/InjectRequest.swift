package import HTTPMessages
package import MailValues
package import SMTPProtocol

/// The body of `POST /api/inject/v1`, in the form of KumoMTA. Each recipient gets its own message.
package struct InjectRequest: Sendable {
    package struct Recipient: Sendable {
        /// As the request has it.
        package let email: String
        fileprivate let name: String?
        fileprivate let substitutions: [String: JSON]
        fileprivate let metadata: String?
    }

    /// One message, as an SMTP client would submit it.
    package struct Submission: Sendable {
        package let mail: MailCommand
        package let recipient: RecipientCommand
        package let content: [UInt8]
        package let facts: MessageFacts
    }

    /// A request may be so much larger than a message, for its recipients and their substitutions.
    package static let extraOctets = 16 << 20

    /// Every event of the message repeats them.
    static let metadataOctetsLongest = 2048

    package let recipients: [Recipient]
    private let sender: Address?
    private let content: Content
    private let substitutions: [String: JSON]
    private let delivery: DeliveryRequest
    private let limits: SessionLimits

    package init(_ body: [UInt8], limits: SessionLimits) throws(RequestError) {
        self.limits = limits
        let members = try Members(
            JSON(body), at: "",
            known: [
                "envelope_sender", "recipients", "content", "substitutions", "template_dialect",
                "deferred_spool",
                "deferred_generation", "trace_headers",
            ] + DeliveryRequest.memberNames)
        delivery = try DeliveryRequest(members)
        try members.refuse("deferred_spool", because: "the node stores each message before it answers")
        try members.refuse("deferred_generation", because: "the node stores each message before it answers")
        try members.refuse("trace_headers", because: "the node's configuration decides on its header fields")
        let senderText = try members.requiredText("envelope_sender")
        sender = Address(senderText)
        guard sender != nil || senderText.isEmpty else {
            throw members.error("envelope_sender", "is not a mail address")
        }
        recipients = try Self.recipients(members, countMost: limits.recipientCount)
        substitutions = try Self.substitutions(members)
        let dialect = try members.text("template_dialect") ?? "Jinja"
        guard dialect == "Jinja" || dialect == "Static" else {
            throw members.error("template_dialect", "must be Jinja or Static; others are not supported")
        }
        let isStatic = dialect == "Static"
        switch members["content"] {
        case .text(let text):
            content = try Content(whole: text, sender: sender?.headerText ?? "", isStatic: isStatic)
        case .object:
            content = try Content(parts: members, sender: sender?.headerText ?? "", isStatic: isStatic)
        default: throw members.error("content", "must be a string or an object")
        }
    }

    private static func recipients(_ members: Members, countMost: Int) throws(RequestError) -> [Recipient] {
        let list = try members.objects("recipients", known: ["email", "name", "substitutions", "metadata"])
        guard !list.isEmpty else { throw members.error("recipients", "is missing or empty") }
        guard list.count <= countMost else {
            throw RequestError(
                413, "the request has more than \(countMost) recipients; send several requests")
        }
        return try list.map { each throws(RequestError) in
            Recipient(
                email: try each.requiredText("email"), name: try each.text("name"),
                substitutions: try substitutions(each), metadata: try metadata(each))
        }
    }

    private static func metadata(_ members: Members) throws(RequestError) -> String? {
        let table = try members.table("metadata")
        guard !table.isEmpty else { return nil }
        let text = JSON.object(table).written
        guard text.utf8.count <= metadataOctetsLongest else {
            throw members.error("metadata", "is longer than \(metadataOctetsLongest) bytes")
        }
        return text
    }

    private static func substitutions(_ members: Members) throws(RequestError) -> [String: JSON] {
        try members.object("substitutions", known: nil)
            .refuse("to_header", because: "the node builds it from the recipient's `email` and `name`")
        return try members.table("substitutions")
    }

    /// Applies the limits that a session applies before intake sees a message.
    package func submission(for recipient: Recipient) throws(RecipientError) -> Submission {
        guard let address = Address(recipient.email) else {
            throw RecipientError(Reply(553, EnhancedStatus(5, 1, 3), "Bad recipient address"))
        }
        var variables = Variables(
            address: address.headerText, name: recipient.name, own: recipient.substitutions,
            common: substitutions,
            octetsLeft: limits.messageOctets)
        let (header, rest) = try content.message(with: &variables)
        let octets = header + rest
        guard octets.count <= limits.messageOctets else { throw .tooLarge }
        var (column, hasEightBit) = (0, false)
        for octet in octets {
            column = octet == 0x0A ? 0 : column + 1
            hasEightBit = hasEightBit || octet >= 0x80
            guard column < limits.textLineOctets else {
                throw RecipientError(Reply(552, EnhancedStatus(5, 6, 0), "A line of the message is too long"))
            }
        }
        var mail = MailCommand(
            reversePath: sender.map { .mailbox($0.mailbox) } ?? .null,
            body: hasEightBit ? .eightBitMIME : nil,
            smtpUTF8: !address.mailbox.isASCII || sender?.mailbox.isASCII == false)
        (mail.metadata, mail.request) = (recipient.metadata, delivery)
        return Submission(
            mail: mail,
            recipient: RecipientCommand(mailbox: address.mailbox, rawPath: Array(recipient.email.utf8)),
            content: octets, facts: MessageFacts(sizeOctets: octets.count, hasEightBit: hasEightBit))
    }
}

/// Why there is no message for one recipient. The other recipients are not affected.
package struct RecipientError: Error, Sendable, CustomStringConvertible {
    static let tooLarge = RecipientError(Reply(552, EnhancedStatus(5, 3, 4), "The message is too large"))

    package let reply: Reply

    init(_ reply: Reply) { self.reply = reply }

    package var description: String { reply.description }
}

/// An address that SMTP accepts between `<` and `>`.
struct Address: Sendable {
    let mailbox: Mailbox

    init?(_ text: String) {
        let octets = Array("<\(text)>".utf8)
        guard let path = octets.withUnsafeBytes({ try? PathParser.parse($0, .forward) }),
            path.end == octets.count,
            let mailbox = path.mailbox, !mailbox.domain.name.isEmpty
        else { return nil }
        self.mailbox = mailbox
    }

    var headerText: String { "\(mailbox.localPart)@\(mailbox.domain.aLabel ?? mailbox.domain)" }
}
