import Charsets
import FilterValues
import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol

extension IntakeSession {
    /// Checks and edits the header section in the buffer, and moves it to `firstPiece`, below the head.
    ///
    /// - Parameter isWhole: the buffer contains the whole message. Then the body moves too, without a copy.
    func readHeader(of message: IncomingMessage, isWhole: Bool) {
        guard var transaction else { return }
        let received = HeaderEdit(message.buffer, rules: policy.headerRules)
        var edit = received
        if kind != .mx, !edit.isTooLong,
            let completed = edit.content(completingAddressesWith: policy.hostname)
        {
            edit = HeaderEdit(completed, rules: policy.headerRules)
        }
        message.messageID = edit.messageID
        if policy.headerRules.recordsSubjects {
            message.subject = edit.values(of: "Subject").first.map { Self.text(of: $0, in: edit) }
            message.author = edit.values(of: "From").first.map { Self.text(of: $0, in: edit) }
        }
        message.waivesTLS = edit.waivesTLS
        if let reply = headerRefusal(edit, transaction, isWhole: isWhole) {
            return discard(message, .policy(reply))
        }
        message.loop = ForwardingLoop(edit, transaction.recipients, policy.relay)
        if let reply = message.loop?.refusal(of: transaction.recipients) {
            return discard(message, .policy(reply))
        }
        if let reply = readRequest(in: received, of: message, transaction) {
            return discard(message, .policy(reply))
        }
        message.acting = actingSender(received, transaction)
        if let reply = routeRefusal(of: message.acting, transaction) {
            return discard(message, .policy(reply))
        }
        if let author = message.acting?.newAuthor {
            edit = replacingAuthor(in: edit, with: author, of: message)
        }
        switch pool(received, transaction, acting: message.acting) {
        case .pool(let name): message.pool = name
        case .refused(let reply): return discard(message, .policy(reply))
        }
        var rewritten = rewritten(edit, of: message, transaction, received: received)
        if let sole = withSoleAuthor(rewritten ?? edit, of: message, transaction) { rewritten = sole }
        guard !(rewritten?.isTooLong ?? edit.isTooLong) else {
            return discard(message, .policy(Self.headerTooLong))
        }
        message.signingKeys = signingKeys(edit, transaction, received: received, rewritten: rewritten)
        if let rewritten { edit = rewritten }
        if let fields = message.controlFields { edit = fields.removed(from: edit, rules: policy.headerRules) }
        if let tenant = tenant(signing: message, edit), tenant != transaction.sender?.tenant {
            if let reply = refusal(ofNewSender: .tenant(tenant)) { return discard(message, .policy(reply)) }
            transaction = self.transaction ?? transaction
        }
        if let reply = joinStream(edit, of: message, transaction) { return discard(message, .policy(reply)) }
        if rewritten != nil || !message.signingKeys.isEmpty, let content = edit.contentWithLongLinesFolded() {
            let folded = HeaderEdit(content, rules: policy.headerRules)
            if !folded.isTooLong { edit = folded }
        }
        let head = head(of: message, edit, transaction)
        message.judge = messageJudge(for: transaction)
        if message.judge != nil {
            message.original = isWhole ? message.buffer : [received.originalSection]
        }
        message.firstPiece = isWhole ? edit.content(prepending: head) : [head, edit.editedSection]
        message.buffer = isWhole ? [] : edit.body
        message.bufferOctets = message.buffer.reduce(0) { $0 + $1.count }
        message.phase = .streaming
    }

    private static let headerTooLong = Reply(552, EnhancedStatus(5, 3, 4), "Header section too long")
    private static let subjectOctetsLongest = 200
    /// In a multipart message, the header of the first part is within so many octets of the body.
    private static let charsetOctetsFarthest = 2048

    private static func text(of value: [UInt8], in edit: HeaderEdit) -> String {
        // A folded line may begin with a tab.
        var text = value.prefix(4 * subjectOctetsLongest).map { $0 == 0x09 ? 0x20 : $0 }
        if text.contains(where: { $0 == 0x3D || $0 >= 0x80 }) {
            text = Charset.undeclared(text) { firstCharset(in: edit) }
            text = Charset.guess(EncodedWords.decoded(text) { Charset.decode($0, label: $1).utf8 })
        }
        return String(decoding: text.prefix(subjectOctetsLongest), as: UTF8.self)
    }

    private static func firstCharset(in edit: HeaderEdit) -> String? {
        var (walk, first) = (MIMEWalk(), FirstCharset())
        walk.take(edit.originalSection + edit.body.joined().prefix(charsetOctetsFarthest), &first)
        return first.label
    }

    /// The lines of the head that do not depend on the body.
    private func head(of message: IncomingMessage, _ edit: HeaderEdit, _ transaction: Transaction) -> [UInt8]
    {
        var head: [UInt8] = []
        let written = transaction.soleWritten
        if written == nil, let field = domainField(transaction) { head = field.octets }
        TraceHeader(
            hello: helloName, clientName: clientName, client: facts.client, host: policy.hostname.name,
            transport: transportName(transaction), tls: facts.tls.map { ($0.version, $0.cipher) },
            id: message.id,
            recipient: written,
            at: message.startedAt
        ).append(to: &head)
        if kind != .mx || direction(of: transaction) != .incoming {
            // RFC 6409 §8.2, §8.3: the node completes only the mail of its own clients.
            if !edit.hasDate {
                SubmissionFields.appendDate(
                    max(message.startedAt, self.transaction?.terms.start ?? message.startedAt), to: &head)
            }
            if !edit.hasMessageID {
                SubmissionFields.appendMessageID(message.id, host: policy.hostname, to: &head)
                message.messageID = String(message.id.description, joinedBy: "@", policy.hostname.name)
            }
        }
        for field in bounceFields(of: message, edit, transaction, mailing: self.transaction?.terms.label) {
            head += field.octets
        }
        return head
    }

    private func transportName(_ transaction: Transaction) -> TransportName {
        TransportName(
            isExtended: isExtended, isTLS: facts.tls != nil, isAuthenticated: account != nil,
            isUTF8: transaction.mail.smtpUTF8)
    }

    private func headerRefusal(_ edit: HeaderEdit, _ transaction: Transaction, isWhole: Bool) -> Reply? {
        if edit.isTooLong || (!isWhole && edit.scan.ending == .endOfOctets) {
            return Self.headerTooLong
        }
        if edit.receivedCount >= policy.hopLimit {
            return Reply(554, EnhancedStatus(5, 4, 6), "Too many hops: mail loop detected")
        }
        if let reply = authorRefusal(edit, transaction.clientIdentity, by: terms?.authors ?? .own) {
            return softened(ofSender: reply)
        }
        guard let provisional = transaction.provisional else { return nil }
        return provisional.proof(in: edit) == nil ? softened(ofSender: RelayPolicy.Replies.relayDenied) : nil
    }

    /// RFC 6409 §6.3: what an account may say in MAIL is known before; what it calls itself in From, only now.
    func authorRefusal(_ edit: HeaderEdit, _ client: ClientIdentity, by rule: AuthorRule) -> Reply? {
        guard rule != .any else { return nil }
        if let account = client.account {
            return policy.relay.authorDecision(
                account: account, senders: client.senders, rule, NamedAuthors(in: edit))
        }
        let isAllowed =
            policy.relay.networkScope(of: client)?.covers(NamedAuthors(in: edit), by: rule) ?? true
        return isAllowed ? nil : RelayPolicy.Replies.authorNotThisNetwork
    }
}

extension NamedAuthors {
    fileprivate init(in edit: HeaderEdit) {
        let authors = edit.fromAddresses()?.map(\.mailbox)
        self.init(
            // One that cannot be read makes the whole field unreadable.
            authors: edit.fromCount == 0
                ? [] : authors.flatMap { $0.contains(nil) ? nil : $0.compactMap { $0 } },
            senders: edit.senderAddresses().compactMap(\.mailbox))
    }
}

extension SharedRight {
    func proof(in header: HeaderEdit) -> Proof? {
        proof(authors: header.fromDomains() ?? [], resenders: header.senderAddresses().map(\.domain)) {
            name in
            header.values(of: name).map { String(decoding: $0, as: UTF8.self) }
        }
    }
}

/// Keeps the first charset that a part declares.
private struct FirstCharset: LeafTaker {
    var label: String?

    mutating func began(_ part: MIMEPart) { label = label ?? part.parameters().charset }
    func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {}
    func ended(_ kind: MIMEWalk.LeafKind) {}
}
