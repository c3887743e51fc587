package import MailValues
import MessageFormat
import SMTPProtocol

/// Who calls: an entry of the system's list of users.
package struct LocalUser: Sendable, Equatable {
    package var name: String
    package var fullName: String

    package init(name: String, fullName: String) {
        self.name = name
        self.fullName = fullName
    }

    /// - Parameter comment: the field GECOS: the name ends at the first comma, and `&` is the user's name (passwd(5)).
    package init(name: String, comment: String) {
        let words = comment.prefix { $0 != "," }
        let capitalized = name.prefix(1).uppercased() + name.dropFirst()
        let parts = words.split(separator: "&", omittingEmptySubsequences: false)
        self.init(name: name, fullName: parts.joined(separator: capitalized))
    }
}

/// A message of a local program, ready for the node, which adds Date, Message-ID and missing domains, and takes out Bcc.
package struct LocalMessage: Sendable, Equatable {
    package struct Problem: Error, Sendable, Equatable, CustomStringConvertible {
        package enum Cause: Sendable { case noRecipients, badAddress }
        package let cause: Cause
        package let message: String
        package var description: String { message }
    }

    package let sender: ReversePath
    package let recipients: [Mailbox]
    /// What stands among the recipients and is no address.
    package let leftOut: [String]
    package let content: [UInt8]

    /// - Parameter content: as `MessageInput` gives it.
    package init(_ call: SendmailCall, content: [UInt8], user: LocalUser) throws(Problem) {
        let content = PipedLog.separated(content)
        let scan = HeaderScan(content)
        var lists = call.recipients.map { Array($0.utf8)[...] }
        if call.takesRecipientsFromHeader { lists += Self.recipientFields(content, scan) }
        var leftOut: [String] = []
        var known: Set<Mailbox> = []
        let recipients = lists.flatMap { Self.mailboxes(inList: $0, &leftOut) }.filter {
            known.insert($0).inserted
        }
        self.leftOut = leftOut
        if recipients.isEmpty, let first = leftOut.first {
            throw Problem(cause: .badAddress, message: "the recipient `\(first)` is not a valid address")
        }
        guard !recipients.isEmpty else {
            throw Problem(
                cause: .noRecipients,
                message: call.takesRecipientsFromHeader
                    ? "the message names no recipients in To, Cc or Bcc"
                    : "no recipients: name them behind the options, or say -t to take those in the header")
        }
        self.recipients = recipients
        sender = try Self.sender(call, user)
        let hasAuthor = scan.fields.contains { $0.name == .from }
        guard !hasAuthor else {
            self.content = content
            return
        }
        // A line `From user date` of a mailbox file would end the header if it did not stand first.
        let author: Mailbox = if let mailbox = sender.mailbox { mailbox } else { try Self.mailbox(of: user) }
        var header = AuthorField.line(name: call.fullName ?? user.fullName, address: author)
        // Text alone: its first line may begin with a space, and would continue our field (`uptime | sendmail root`).
        if scan.fields.isEmpty && scan.ending == .notAField { header += [0x0D, 0x0A] }
        self.content = header + content[scan.mailboxLineOctets...]
    }

    private static func sender(_ call: SendmailCall, _ user: LocalUser) throws(Problem) -> ReversePath {
        guard let sender = call.sender else { return .mailbox(try mailbox(of: user)) }
        let text = sender.filter { $0 != " " }
        if text.isEmpty || text == "<>" { return .null }
        let mailboxes = try mailboxes(sender, place: "sender")
        guard mailboxes.count == 1 else {
            throw Problem(
                cause: .badAddress, message: "the sender `\(sender.printable(limit: 80))` is not one address")
        }
        return .mailbox(mailboxes[0])
    }

    package static func mailbox(of user: LocalUser) throws(Problem) -> Mailbox {
        if let mailbox = mailbox(user.name) { return mailbox }
        // Names of other systems' users hold what only quotes allow: `DOMAIN\anna`.
        let quoted = user.name.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
        return try mailbox("\"\(quoted)\"", place: "user name")
    }

    /// To, Cc and Bcc; of a message that is sent on, Resent-To and its kin alone (RFC 5322 §3.6.6).
    private static func recipientFields(_ content: [UInt8], _ scan: HeaderScan) -> [ArraySlice<UInt8>] {
        func values(_ names: [String]) -> [ArraySlice<UInt8>] {
            scan.fields.filter { field in
                names.contains { content[field.nameOctets].equalsIgnoringCase($0.utf8) }
            }.map { content[$0.valueOctets] }
        }
        let resent = values(["resent-to", "resent-cc", "resent-bcc"])
        return resent.isEmpty ? values(["to", "cc", "bcc"]) : resent
    }

    /// One word of a command line: an address, or a list of them.
    private static func mailboxes(_ text: String, place: String) throws(Problem) -> [Mailbox] {
        guard let addresses = listedAddresses(inFieldValue: MissingCommas.added(to: Array(text.utf8)[...]))
        else {
            throw Problem(
                cause: .badAddress, message: "\(place) `\(text.printable(limit: 80))` is no address")
        }
        var mailboxes: [Mailbox] = []
        for address in addresses { mailboxes.append(try mailbox(address.text, place: place)) }
        return mailboxes
    }

    private static func mailboxes(inList value: ArraySlice<UInt8>, _ leftOut: inout [String]) -> [Mailbox] {
        let list = RecipientList(value)
        leftOut += list.unreadable.map { $0.printable(limit: 80) }
        return list.addresses.compactMap { address in
            let mailbox = mailbox(address.text)
            if mailbox == nil { leftOut.append(address.text.printable(limit: 80)) }
            return mailbox
        }
    }

    private static func mailbox(_ text: String, place: String) throws(Problem) -> Mailbox {
        guard let mailbox = mailbox(text) else {
            throw Problem(
                cause: .badAddress, message: "\(place) `\(text.printable(limit: 80))` is no address")
        }
        return mailbox
    }

    static func mailbox(_ text: String) -> Mailbox? {
        let octets = Array("<\(text)>".utf8)
        return octets.withUnsafeBytes { octets -> Mailbox? in
            guard let path = try? PathParser.parse(octets, .reverse, takesBareNames: true),
                path.inner.upperBound + 1 == octets.count
            else { return nil }
            return path.mailbox
        }
    }
}

extension ListedAddress {
    fileprivate var text: String { domain.map { "\(localPart)@\($0)" } ?? localPart }
}
