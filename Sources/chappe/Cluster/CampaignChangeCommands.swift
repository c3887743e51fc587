import AdminClient
import AdminProtocol
import ArgumentParser
import Convergence
import Filtering
import MailValues
import Membership

/// `chappe campaign add FINGERPRINT`, or `--file MESSAGE`
struct CampaignAddCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Hold or refuse messages with these fingerprints on all nodes, queued ones too.",
        discussion: """
            --file reads a saved message and takes the fingerprints of its text and of each file in it. If the message \
            encloses another one, because somebody forwarded the spam as an attachment, the enclosed message is taken; \
            --outer takes the outer one. Use --dry-run first: a file may be a logo that good mail carries too. In a cluster \
            this needs the operator's key; a node that is in none decides for itself.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions
    @Argument(help: "body:… or attachment:…, and 64 hexadecimal digits; one or several.")
    var fingerprint: [String] = []
    @Option(name: .long, help: "A message: a file, or - for standard input.") var file: String?
    @Flag(name: .long, help: "With --file: the message itself, although it encloses another.") var outer =
        false
    @Option(name: .long, help: "Why: goes into the record.") var reason: String
    @Option(name: .customLong("ttl"), help: "For how long: 2h, 3d.") var lifetime: Span
    @Flag(name: .customLong("dry-run"), help: "Only says which fingerprints it would be.") var isDry = false

    private struct Answer: Encodable {
        var schema = AdminAPI.schema
        var verdicts: [Added]
        /// Which message of the file was taken; absent: it holds one alone.
        var taken: String?
    }

    private struct Added: Encodable {
        var fingerprint: String
        /// Absent: it was only looked for.
        var order: OrderAnswer?
    }

    func validate() throws {
        guard fingerprint.isEmpty != (file == nil) else {
            throw ValidationError("give fingerprints, or --file MESSAGE")
        }
        guard !outer || file != nil else {
            throw ValidationError("--outer is about a file: give --file MESSAGE")
        }
        guard !isDry || file != nil else {
            throw ValidationError("--dry-run looks at a file: say --file MESSAGE")
        }
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        if let file {
            return try addCampaign(try MessageFile.campaign(file, isOuter: outer), client, on: screen)
        }
        let orders = try OrderSender(key, client, now: screen.now)
        return try Several.order(fingerprint, form, on: screen) { text in
            guard let fingerprint = Fingerprint(text.lowercased()) else {
                throw Complaint(
                    "this is no fingerprint: body:… or attachment:…, and 64 hexadecimal digits", .usage)
            }
            let answer = try orders.addCampaign(fingerprint, reason: reason, lifetime: lifetime)
            return (said(of: fingerprint), answer, OrderPage.outcome(of: answer))
        }
    }

    private func addCampaign(
        _ campaign: MessageFile.Campaign, _ client: AdminClient, on screen: Screen
    ) throws -> Outcome {
        let orders = isDry ? nil : try OrderSender(key, client, now: screen.now)
        var added: [Added] = []
        var page = campaign.taken.map { ["taken: \($0)"] } ?? []
        for fingerprint in campaign.fingerprints {
            let answer = try orders?.addCampaign(fingerprint, reason: reason, lifetime: lifetime)
            added.append(Added(fingerprint: "\(fingerprint)", order: answer))
            page += answer.map { OrderPage.lines(said(of: fingerprint), $0) } ?? ["\(fingerprint)"]
        }
        try screen.answer(
            form, Answer(verdicts: added, taken: campaign.taken), rows: added,
            brief: added.map(\.fingerprint),
            page: page)
        return added.allSatisfy { $0.order?.notReached.isEmpty ?? true } ? .ok : .partial
    }

    private func said(of fingerprint: Fingerprint) -> String { "\(fingerprint) is condemned for \(lifetime)" }
}

/// `chappe campaign revoke FINGERPRINT`, or `--origin NODE`
struct CampaignRevokeCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke",
        abstract: "Withdraw verdicts on fingerprints, or all verdicts of a node.",
        discussion: """
            Messages held by them are released. Until the time given with --ttl is over, no node's own judgement counts \
            either: of the fingerprints, or by that node. In a cluster this needs the operator's key.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions
    @Argument(help: "Fingerprints, or enough of their beginnings; one or several.")
    var fingerprint: [String] = []
    @Option(name: .long, help: "All that this member said.") var origin: String?
    @Option(name: .long, help: "Why: goes into the record.") var reason = "revoked by an operator"
    @Option(name: .customLong("ttl"), help: "For how long: 2h, 3d.") var lifetime = Span(seconds: 24 * 3600)

    func validate() throws {
        guard fingerprint.isEmpty != (origin == nil) else {
            throw ValidationError("give fingerprints, or --origin NODE")
        }
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let orders = try OrderSender(key, client, now: screen.now)
        try orders.check(lifetime)
        if let origin {
            let mark: OriginMark = try client.get("cluster/mark", query: [("node", origin)])
            let node = try Self.node(mark.node)
            let version = Version(incarnation: mark.incarnation, counter: mark.counter)
            let answer = try orders.revoke(
                Revocation(.origin(node), covered: [node: version]), reason: reason, lifetime: lifetime)
            return try OrderPage.tell(
                "all that \(mark.name) says is revoked for \(lifetime)", answer, form, on: screen)
        }
        return try Several.order(fingerprint, form, on: screen) { text in
            let (name, answer) = try revoke(text, client, orders)
            return ("\(name) is revoked for \(lifetime)", answer, OrderPage.outcome(of: answer))
        }
    }

    private func revoke(
        _ text: String, _ client: AdminClient, _ orders: OrderSender
    ) throws -> (Fingerprint, OrderAnswer) {
        let row = try CampaignSearch.row(text, client)
        guard let fingerprint = Fingerprint(row?.fingerprint ?? text.lowercased()) else {
            throw Complaint("nothing is known of a fingerprint that begins so", .notFound)
        }
        var covered: [NodeID: Version] = [:]
        // A node in no cluster names none: what it says by itself has no version.
        for origin in row?.origins ?? [] where orders.keyHolder != nil {
            covered[try Self.node(origin.node)] = Version(
                incarnation: origin.incarnation, counter: origin.counter)
        }
        if let order = row?.order, !order.isLifted {
            try orders.liftCampaign(fingerprint, of: order, reason: reason)
        }
        let revocation = Revocation(.fingerprint(fingerprint), covered: covered)
        return (fingerprint, try orders.revoke(revocation, reason: reason, lifetime: lifetime))
    }

    private static func node(_ hex: String) throws -> NodeID {
        guard let id = NodeID(hex: hex) else {
            throw Complaint("the node names a member that makes no sense: \(Table.harmless(hex))")
        }
        return id
    }
}
