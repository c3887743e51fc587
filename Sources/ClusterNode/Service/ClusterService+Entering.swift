package import AdminProtocol
import Cryptography
import GossipTransport
import HostSystem
import MailValues
import Membership
import QueueEngine

extension ClusterService {
    /// How long a doorkeeper may take: it writes to its disk before it answers.
    private static let joinTimeout: Duration = .seconds(20)

    // MARK: The first node

    package func found(_ request: FoundRequest, by caller: Caller) async throws(AdminProblem) {
        try beginEntering()
        defer { isEntering = false }
        guard let token = Token(request.token) else {
            throw AdminProblem(.badRequest, "the operator's token cannot be read")
        }
        guard let address = try Self.address(request.address) ?? settings.address else {
            throw AdminProblem(
                .badRequest, "by which address do other nodes reach this one?",
                advice: "chappe init --address A, or cluster.address in the configuration")
        }
        let (identity, pair) = try ownKeys()
        let name = (request.name ?? settings.name).lowercased()
        guard Admission.isName(name) else { throw Self.badName(name) }
        let cluster = token.permit.cluster
        let link = LinkCertificate(linkKey: pair.key.octets, serial: 1, by: identity, in: cluster)
        let admission = Admission.founding(
            token, name: name, link: link, contact: contact(address), identity: identity)
        var book = AdmissionBook(cluster: cluster, operatorKey: token.permit.operatorKey)
        guard book.take(admission) == .taken else {
            throw AdminProblem(.badRequest, "the operator's token is not for this node")
        }
        try await enter(JoinAttempt.Welcome(book: book), address: address, by: caller, as: "founded")
    }

    // MARK: A new node

    package func join(_ request: JoinRequestBody, by caller: Caller) async throws(AdminProblem) {
        try beginEntering()
        defer { isEntering = false }
        guard let token = Token(request.token) else {
            throw AdminProblem(
                .badRequest, "this is no token", advice: "copy the whole line that `chappe join-cmd` printed")
        }
        guard WallClock.now() < token.permit.expires else {
            throw AdminProblem(.refused, JoinRefusal.expired.sentence)
        }
        guard let host = IPAddress(request.host), let port = UInt16(exactly: request.port) else {
            throw AdminProblem(.badRequest, "\(request.host):\(request.port) is no address")
        }
        let address =
            try Self.address(request.address) ?? settings.address ?? InterfaceAddresses.own(towards: host)
        guard let address else {
            throw AdminProblem(
                .badRequest, "there is no way to \(host) from here",
                advice: "check the routes, or use --address")
        }
        let (identity, pair) = try ownKeys()
        let name = (request.name ?? settings.name).lowercased()
        guard
            let attempt = JoinAttempt(
                token, name: name, linkKey: pair.key.octets, contact: contact(address), identity: identity,
                memberOf: nil)
        else { throw Self.badName(name) }
        guard let key = LinkKey(octets: token.linkKey) else {
            throw AdminProblem(.badRequest, "this is no token")
        }
        let answer: [UInt8]
        do throws(JoinPortCallError) {
            answer = try await JoinPortCall.ask(
                host, port: port, key: key, as: pair, attempt.request, timeout: Self.joinTimeout)
        } catch { throw Self.problem(error) }
        try await enter(try Self.welcome(answer, attempt), address: address, by: caller, as: "joined")
    }

    private static func problem(_ error: JoinPortCallError) -> AdminProblem {
        switch error {
        case .nobody:
            AdminProblem(
                .unavailable, "\(error)",
                advice:
                    "is it the address that `chappe join-cmd` printed, is that node up, no firewall between? "
                    + "A join port closes with its last token; another `chappe join-cmd` opens it again")
        case .otherKey:
            AdminProblem(
                .refused, "\(error)",
                advice:
                    "a token is for the address printed beside it, until that member changes its link key: "
                    + "copy the whole line, or ask for a new one with `chappe join-cmd`")
        case .noAnswer:
            AdminProblem(
                .unavailable, "\(error)",
                advice: "run the command again; that member's events and `chappe doctor` show the cause")
        case .failed: AdminProblem(.unavailable, "\(error)")
        }
    }

    private static func welcome(
        _ answer: [UInt8], _ attempt: JoinAttempt
    ) throws(AdminProblem) -> JoinAttempt.Welcome {
        do throws(JoinRefusal) { return try attempt.welcome(from: answer, now: WallClock.now()) } catch {
            throw AdminProblem(.refused, "not let in: \(error.sentence)")
        }
    }

    private func beginEntering() throws(AdminProblem) {
        guard participation.isOut, !isEntering else {
            throw AdminProblem(
                .refused, "this node is in a cluster already",
                advice: "`chappe members` shows it; `chappe leave` first")
        }
        guard !participation.mustRestart else {
            throw AdminProblem(
                .refused, "what is queued here may have been delivered since, and would go out again",
                advice: "restart the node: it is held then, until you have looked at it")
        }
        isEntering = true
    }

    private func enter(
        _ welcome: JoinAttempt.Welcome, address: IPAddress, by caller: Caller, as action: String
    ) async throws(AdminProblem) {
        let failure = await store.found(
            welcome.book, introductions: welcome.introductions, orders: welcome.orders)
        if let failure {
            throw AdminProblem(.unavailable, "the members could not be stored: \(failure)")
        }
        do {
            guard let content = try store.load() else {
                throw AdminProblem(.internalError, "what was stored is not there")
            }
            try await begin(content, address: address, isAdmittedNow: true)
        } catch let problem as AdminProblem {
            throw problem
        } catch { throw AdminProblem(.unavailable, "\(error)") }
        record(
            action, fields: [("by", caller.recordName), ("cluster", "\(welcome.book.cluster)")])
    }

    private func ownKeys() throws(AdminProblem) -> (Ed25519PrivateKey, LinkKeyPair) {
        do { return (try keys.identity(), try keys.link()) } catch {
            throw AdminProblem(.unavailable, "\(error)", advice: "look at the data directory")
        }
    }

    private func contact(_ address: IPAddress) -> LinkContact {
        LinkContact(address: address, controlPort: settings.port, bulkPort: settings.port + 1)
    }

    private static func badName(_ name: String) -> AdminProblem {
        AdminProblem(
            .badRequest, "\(name.prefix(80)) is no name of a node",
            advice: "letters, digits, dots and hyphens, at most \(Admission.nameOctetsLongest)")
    }

    private static func address(_ text: String?) throws(AdminProblem) -> IPAddress? {
        guard let text else { return nil }
        guard let address = IPAddress(text), address != .v4(0), address != .v6(high: 0, low: 0) else {
            throw AdminProblem(.badRequest, "\(text) is no address by which a node can be reached")
        }
        return address
    }

    // MARK: The join port

    package func openJoinPort(
        _ request: DoorRequest, by caller: Caller
    ) async throws(AdminProblem) -> DoorAnswer {
        guard let member, let contact = member.directory.introduction(of: member.me)?.contact,
            condition == .active
        else {
            throw AdminProblem(
                .refused, "this node is in no cluster that could be joined", advice: "`chappe init` first")
        }
        record("door", fields: [("opened_by", caller.recordName), ("seconds", "\(request.seconds)")])
        // Another token may be underway: the join port stays open for the longer of the two.
        let now = WallClock.now()
        let until = max(member.joinPort?.until ?? now, now + .seconds(request.seconds))
        // † At a join port with an earlier link key nobody would answer to a line that names the newest.
        if until > member.joinPort?.until ?? now || member.joinPort?.key != member.newestKey {
            do throws(TransportError) { try await openJoinPort(until: until, now: now) } catch {
                throw AdminProblem(.unavailable, "the join port cannot be opened: \(error)")
            }
            if let failure = await store.joinPort(until: until) {
                throw AdminProblem(.unavailable, "the promise could not be stored: \(failure)")
            }
        }
        return DoorAnswer(
            host: contact.address.description, port: Int(self.member?.joinPort?.port ?? 0),
            until: Moment(until))
    }

    private func openJoinPort(until: Timestamp, now: Timestamp) async throws(TransportError) {
        guard let driver = member?.driver else { return }
        let wished = settings.port > 0 ? settings.port + 2 : 0
        let port = try await driver.transport.openJoinPort(port: wished, for: until - now)
        if let key = member?.newestKey { member?.joinPort = (port, until, key) }
    }

    /// A join line that an earlier life printed is good until it said.
    func reopenJoinPort() async {
        let now = WallClock.now()
        guard let until = member?.tokenExpiry, until > now, member?.joinPort == nil else { return }
        do throws(TransportError) { try await openJoinPort(until: until, now: now) } catch {
            record("door", fields: [("failed", "\(error)")])
        }
    }

    /// A stranger knocks. Who is let in is on disk before he hears so.
    func answer(_ request: JoinRequest) async {
        guard let member else { return }
        let introductions = member.book.members.compactMap { member.directory.introduction(of: $0) }
        let now = WallClock.now()
        let evictions = member.orders.all(now: now).filter {
            [.eviction, .operatorKey].contains($0.subject.kind)
        }
        let outcome = await ClusterJoinPort(identity: member.identity, store: store).serve(
            request, book: member.book, introductions: introductions, evictions: evictions,
            departed: member.gone, now: now)
        if let failure = outcome.failure { record("door", fields: [("failed", failure.description)]) }
        if let refusal = outcome.refusal {
            refusals.tokens += 1
            record("door", fields: [("refused", refusal.sentence)])
        }
        if let admission = outcome.admitted {
            _ = self.member?.book.take(admission)
            member.driver.keep(.admission(admission))
            // Before the answer leaves: the new node links to us as soon as it has it.
            await entered(admission)
            member.driver.publish(AdmissionFact(admission), about: admission.node)
        }
        if let answer = outcome.answer { member.driver.transport.answer(request.visitor, answer) }
    }
}
