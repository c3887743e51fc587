import Cryptography
import DNSRecords
import FilterValues
import MailValues
import QueueEngine
import Reputation
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// The `MailReceiver` of one session: answers the machine's questions and carries its message to the store.
///
/// Used on the session's lane alone; completions of the store come back on that lane.
final class IntakeSession: MailReceiver, @unchecked Sendable {
    // @unchecked: see above; the lane is the isolation.
    let flow: IntakeFlow
    /// As of the last MAIL: a session may stand for hours, and what was taken from its client must not be his for as long.
    private(set) var policy: IntakePolicy {
        didSet { terms = policy.listeners[listener] }
    }
    let listener: ListenerName
    /// What the policy says of the listener; several questions a message are asked of it.
    private(set) var terms: IntakePolicy.Listener?
    private(set) var kind: ClientIdentity.ListenerKind
    var facts: ConnectionFacts
    var clientName: String?
    private(set) var nameLookup: Task<String?, Never>?
    var helloName: String?
    /// EHLO, not HELO (RFC 3848).
    var isExtended = false
    var account: String?
    /// Of the last AUTH command.
    private(set) var mechanism: String?
    var authentication = AuthenticationSession()
    var transaction: Transaction?
    /// The current message, from its first octet to the reply.
    var incoming: IncomingMessage?
    var gateMemory = GateMemory()
    /// Nil if the listener has no milters.
    private(set) var milters: (any MilterSession)?
    /// The question that waits for the milters, or for a source of recipients.
    var openTicket: Ticket?
    var syncPatience: SyncPatience
    /// The last right, as events call it.
    var rightMemory: (right: Right, text: String)?
    /// For events; a session's client stays who it is.
    private(set) lazy var clientText = facts.client.description
    private var isAdmitted = false
    private let isTrusted: Bool
    /// The account that a proxy has named.
    private let accountAtProxy: String?

    init(facts: ConnectionFacts, listener: ListenerName, flow: IntakeFlow, policy: IntakePolicy) {
        self.facts = facts
        self.listener = listener
        self.flow = flow
        self.policy = policy
        terms = policy.listeners[listener]
        kind = terms?.kind ?? .mx
        clientName = facts.clientName
        syncPatience = SyncPatience(connectedAt: flow.clock())
        isTrusted = policy.relay.right(of: ClientIdentity(address: facts.client, listener: .mx)) != nil
        accountAtProxy = facts.login.flatMap { PreparedName($0)?.text }
        account = accountAtProxy
    }

    /// What the session has proved about its client.
    var clientIdentity: ClientIdentity {
        ClientIdentity(
            address: facts.client, listener: kind, listenerName: listener, account: account,
            senders: externalSenders,
            certificateFingerprint: facts.tls?.peerFingerprint,
            certificateNames: facts.tls?.verifiedPeerNames ?? [])
    }

    func ask(_ question: Question, ticket: Ticket, asker: any AnswerTaker) -> Answer? {
        switch question {
        case .connection: return connection(ticket, asker)
        case .xclient(let named): return xclient(named)
        case .hello(let name, let isExtended):
            helloName = name
            self.isExtended = isExtended
            return accepted(.hello, ticket, asker)
        case .authenticate(let step):
            if case .begin(let name, _) = step { mechanism = name }
            return authenticate(step, ticket, asker)
        case .mail(let command): return mail(command, ticket, asker)
        case .recipient(let command): return recipient(command, ticket, asker)
        case .endOfMessage(let facts): return endOfMessage(facts, ticket, asker)
        }
    }

    func tlsEstablished(_ established: TLSFacts) {
        facts.tls = established
        if facts.isNamedByXclient { facts.tls?.forgetPeer() }
        helloName = nil
        account = accountAtProxy
    }

    func refused(_ reply: Reply, _ what: Refused) {
        switch what {
        case .connection:
            record(refusal: reply, sender: nil)
        case .hello(let name):
            record(refusal: reply, hello: name)
            count(reply, .hello)
        case .mail(let sender):
            record(refusal: reply, sender: sender)
            count(reply, .mail)
        case .sender(let text):
            record(refusal: reply, from: text)
            count(reply, .mail)
        case .address(let text):
            record(refusal: reply, from: transaction?.mail.reversePath.description, to: .text(text))
            count(reply, .recipient)
        case .recipient:
            record(refusal: reply, sender: transaction?.mail.reversePath, to: transaction?.recipients ?? [])
            count(reply, .recipient)
        case .content:
            record(refusal: reply, sender: transaction?.mail.reversePath, to: transaction?.recipients ?? [])
            count(reply, .content)
        }
    }

    func sawNonsense(_ count: Int) { self.count(.junk, count) }

    func disconnected() {
        abortTransaction()
        openTicket = nil
        milters.take()?.close()
        tellGood()
        guard isAdmitted else { return }
        isAdmitted = false
        if kind == .submission, mechanism == nil, account == nil, facts.tls != nil, helloName != nil {
            flow.authenticator.noteNoLogin(from: facts.client, now: flow.clock())
        }
        flow.census.leave(facts.client, isTrusted: isTrusted)
        flow.metrics.sessionsOpen.add(-1)
    }

    // MARK: Connection

    private func connection(_ ticket: Ticket, _ asker: any AnswerTaker) -> Answer? {
        // After XCLIENT the same connection has a second session, with the client that was named.
        if !facts.isNamedByXclient { flow.metrics.sessionsOpened.increment() }
        if accountAtProxy != nil { noteLoginAtProxy() }
        if let refusal = refusalOfClient() {
            flow.metrics.sessionsRefused[.policy].increment()
            record(refusal: refusal, sender: nil)
            return .refuse(refusal)
        }
        let isStranger = kind == .mx && !isTrusted && account == nil
        if !facts.isHealthCheck, policy.judge?.load.refuses(stranger: isStranger) == true {
            return tooManySessions(.overload)
        }
        switch flow.census.enter(facts.client, isTrusted: isTrusted, limits: policy.sessionLimits) {
        case .admitted:
            isAdmitted = true
            flow.metrics.sessionsOpen.add(1)
            if terms?.looksUpNames == true && clientName == nil && facts.isClientKnown {
                lookUpName(asker.lane)
            }
            if isStranger, facts.isClientKnown {
                policy.judge?.clientConnected(facts.client)
            }
            if !facts.isHealthCheck { milters = flow.milters?.session(at: listener) }
            return accepted(.connect, ticket, asker)
        case .tooManyFromNetwork:
            return tooManySessions(.networkLimit)
        case .tooMany:
            return tooManySessions(.sessionLimit)
        }
    }

    private func tooManySessions(_ limit: NodeMetrics.SessionRefusal) -> Answer {
        flow.metrics.sessionsRefused[limit].increment()
        // RFC 5321 §4.3.1: a greeting names the host.
        let reply =
            limit == .overload
            ? Reply(421, EnhancedStatus(4, 3, 2), "\(policy.hostname) System overloaded, try later")
            : Reply(421, EnhancedStatus(4, 7, 0), "\(policy.hostname) Too many connections, try later")
        record(refusal: reply, sender: nil)
        return .refuse(reply)
    }

    private func xclient(_ named: ConnectionFacts) -> Answer {
        let peers = terms?.xclientPeers ?? NetworkSet()
        guard peers.contains(facts.client), !facts.isXclientComplete else {
            return .refuse(Reply(550, EnhancedStatus(5, 7, 0), "XCLIENT not permitted"))
        }
        guard let login = named.login else { return .accept }
        guard let name = PreparedName(login) else {
            return .refuse(Reply(501, EnhancedStatus(5, 5, 4), "LOGIN is not an account name"))
        }
        return refusal(ofAccount: name.text).map(Answer.refuse) ?? .accept
    }

    /// The name of the client, confirmed forward (RFC 8601 §2.7.3 `iprev`). Only milters wait for it.
    private func lookUpName(_ lane: any Lane) {
        guard let resolver = flow.resolver else { return }
        let address = facts.client
        nameLookup = Task(executorPreference: lane as? any TaskExecutor) {
            guard let name = await confirmedName(of: address, resolver) else { return nil }
            lane.run { self.clientName = name }
            return name
        }
    }

    // MARK: Envelope

    private func mail(_ command: MailCommand, _ ticket: Ticket, _ asker: any AnswerTaker) -> Answer? {
        abortTransaction()
        adoptChanges()
        let command = kind == .mx ? command : command.completed(with: policy.hostname)
        if let reply = refusalOfLogin() ?? refusalSinceChange() {
            record(refusal: reply, sender: command.reversePath)
            return refuse(reply, stage: .mail)
        }
        if let reply = flow.bar.why != nil ? IntakeBar.reply : flow.store.intakeRefusal?.reply {
            record(refusal: reply, sender: command.reversePath)
            return refuse(reply, stage: .store)
        }
        let client = clientIdentity
        let tenant = policy.relay.tenant(of: client, sender: command.reversePath)
        if let reply = policy.relay.senderDecision(command.reversePath, client: client).map(
            softened(ofSender:)
        ).map(withCertificateProblem)
            ?? refusal(ofVERP: command) ?? tenant.flatMap({ policy.relay.refusal(ofTenant: $0) })
        {
            record(refusal: reply, from: command.reversePath.description, tenant: tenant)
            return refuse(reply, stage: .mail)
        }
        var opened = Transaction(command, clientIdentity: client, clientDirection: direction(of: client))
        if opened.clientDirection != .incoming { opened.sender = MailOwner(tenant: tenant) }
        if let reply = readRequest(of: &opened) {
            record(refusal: reply, from: command.reversePath.description, tenant: tenant)
            return refuse(reply, stage: .mail)
        }
        transaction = consume opened
        return accepted(.mail(command), ticket, asker)
    }

    private func adoptChanges() {
        let latest = flow.policy
        guard latest !== policy else { return }
        policy = latest
        kind = terms?.kind ?? kind
        // The new milters are told about the session before they get the MAIL command.
        milters.take()?.close()
        milters = flow.milters?.session(at: listener)
    }

    func recipient(_ command: RecipientCommand, _ answers: inout RecipientAnswers) -> Answer {
        guard let sender = transaction?.mail.reversePath, let clientIdentity = transaction?.clientIdentity
        else {
            return .refuse(Reply(503, EnhancedStatus(5, 5, 1), "MAIL first"))
        }
        let command = kind == .mx ? command : command.completed(with: policy.hostname)
        if let reply = refusalOfOpenRelay(to: command.mailbox) ?? refusalOfIsolatedSender(to: command.mailbox)
        {
            record(refusal: reply, sender: sender, recipient: command)
            return refuse(reply, stage: .recipient)
        }
        if let answer = answerForResponder(command) { return answer }
        var context = flow.context(of: &transaction)
        context.srs = policy.senderRewriting.map { ($0, flow.clock()) }
        context.hasFailedLookup = answers.hasFailed
        let decision = policy.relay.recipientDecision(
            command, sender: sender, client: clientIdentity, answers: answers.known, context: context)
        if !answers.hasCheckedProofs { answers.proofChecks = proofChecks(for: decision) }
        guard answers.proofChecks.isEmpty else { return .refuse(Self.lookupFailed) }
        switch withinTransaction(decision, about: command.mailbox) {
        case .accept(let acceptance):
            let earlier = transaction?.recipients.count ?? 0
            transaction?.add(command, acceptance)
            noteOwners(ofRecipientsFrom: earlier)
            return .accept
        case .lookUp(let mailbox, let source):
            answers.wanted = (mailbox, source)
            return .refuse(Self.lookupFailed)
        case .refuse(let refusal):
            let reply = softened(ofRecipient: refusal)
            count(refused: reply)
            if reply == RelayPolicy.Replies.noSuchRecipient { countForOwnClient(unknown: command.mailbox) }
            let explained = withCertificateProblem(reply)
            record(refusal: explained, sender: sender, recipient: command)
            return refuse(explained, stage: .recipient)
        }
    }

    /// Adds the cause to a refusal that a valid client certificate might have avoided.
    private func withCertificateProblem(_ reply: Reply) -> Reply {
        guard let problem = facts.tls?.peerProblem,
            reply == RelayPolicy.Replies.relayDenied || reply == RelayPolicy.Replies.authenticationRequired
        else { return reply }
        return Reply(
            reply.code, reply.enhanced, "\(reply.text); the client certificate is not valid (\(problem))")
    }

    /// Nil if neither this recipient nor an earlier one belongs to a `MailResponder`.
    private func answerForResponder(_ command: RecipientCommand) -> Answer? {
        guard let responder = transaction?.responder ?? responder(for: command.mailbox) else { return nil }
        guard transaction?.recipients.isEmpty == true else {
            let reply = Self.separateMessage
            record(refusal: reply, sender: transaction?.mail.reversePath, recipient: command)
            return refuse(reply, stage: .recipient)
        }
        transaction?.responder = responder
        let path = RecipientPath(
            sender: transaction?.sender, written: .init(command.mailbox, owner: .provider))
        transaction?.add(path, notify: command.notify, original: command.originalRecipient)
        return .accept
    }

    private func responder(for recipient: Mailbox) -> (any MailResponder)? {
        if flow.responder?.owns(recipient) == true { return flow.responder }
        if flow.reports?.owns(recipient) == true { return flow.reports }
        return flow.bounces?.owns(recipient) == true ? flow.bounces : nil
    }

    func refuse(_ reply: Reply, stage: NodeMetrics.RefusalStage) -> Answer {
        count(reply, stage)
        guard SuppressionReplies.contains(reply) else { return .refuse(reply) }
        if stage == .recipient { flow.bounces?.countSuppressed(1) }
        return .decline(reply)
    }

    private func count(_ refusal: Reply, _ stage: NodeMetrics.RefusalStage) {
        if refusal.isTransient {
            flow.metrics.temporaryRefusals[stage].increment()
        } else {
            flow.metrics.refusals[stage].increment()
        }
    }

    /// A refusal as an event: who asked for what, and what he heard.
    func record(
        refusal: Reply, sender: ReversePath?, recipient: RecipientCommand? = nil,
        to recipients: [Recipient] = []
    ) {
        guard let recipient else {
            return flow.events.write(rejection(refusal, id: nil, sender: sender, to: recipients).encoded())
        }
        let path =
            recipient.mailbox.isASCII
            ? String(decoding: recipient.rawPath, as: UTF8.self).printable(limit: Self.addressOctets)
            : String(recipient.mailbox.description.unicodeScalars.prefix(Self.addressOctets))
        record(
            refusal: refusal, from: sender?.description, to: .text(path),
            tenant: tenant(for: recipient.mailbox))
    }

    func rejection(_ refusal: Reply, id: QueueID?, sender: ReversePath?, to recipients: [Recipient]) -> Event
    {
        let shown = recipients.prefix(Envelope.recipientsInEvent).map {
            ($0.isHiddenFromSender ? $0.written : $0.mailbox).description
        }
        var event = rejection(
            refusal, id: id, hello: nil, from: sender?.description, to: shown.isEmpty ? nil : .list(shown),
            tenant: transaction?.tenant)
        event.addPaths(ofRefused: recipients)
        return event
    }

    /// - Parameter hello: what the client has just called itself, unless that was taken.
    private func record(
        refusal: Reply, hello: String? = nil, from: String? = nil, to: Event.Value? = nil,
        tenant: String? = nil
    ) {
        flow.events.write(
            rejection(refusal, id: nil, hello: hello, from: from, to: to, tenant: tenant).encoded())
    }

    private func rejection(
        _ refusal: Reply, id: QueueID?, hello: String?, from: String?, to: Event.Value?, tenant: String?
    ) -> Event {
        var event = Event(.rejection, at: flow.clock(), message: id)
        event.add("session", .number(Int64(facts.session)))
        event.add("listener", listener)
        event.add("client", clientText)
        event.add("hello", hello ?? helloName)
        event.add("account", account)
        event.add("tenant", tenant)
        event.add("from", from)
        if let to {
            event.add("to", to)
            if case .text(let one) = to {
                event.add("rcpt_to", .list([one]))
            } else {
                event.add("rcpt_to", to)
            }
        }
        event.add("reply", refusal.description)
        return event
    }

    private static let addressOctets = 320
}

/// The first PTR name whose addresses include the one asked about.
private func confirmedName(of address: IPAddress, _ resolver: any DNSResolver) async -> String? {
    guard let names = try? await resolver.names(of: address).values else { return nil }
    for name in names.prefix(3) {
        let addresses =
            address.isV4
            ? try? await resolver.addressesV4(name).values : try? await resolver.addressesV6(name).values
        if addresses?.contains(address) == true { return name }
    }
    return nil
}
