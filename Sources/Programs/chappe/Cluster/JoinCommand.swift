import AdminClient
import AdminProtocol
import ArgumentParser
import Membership
import NodeConfiguration
import QueueCopies
import SharedConfiguration

/// `chappe join HOST:PORT --token T`: this node becomes a member.
struct JoinCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Add this node to a cluster, with the line that `chappe join-cmd` printed.")

    /// Members of version 0.2.0 never answer the question about their configuration.
    private static let answerPatience = Duration.seconds(30)
    private static let votePatience = Duration.seconds(15)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions
    @OptionGroup var identity: MemberOptions
    @OptionGroup var etcd: CoordinatorOption

    // The value name is part of the released command line.
    @Argument(
        help: ArgumentHelp(
            "Join port of an existing member: HOST:PORT, or [ADDRESS]:PORT.", valueName: "door"))
    var joinPort: Endpoint

    @Option(
        name: .customLong("or"),
        help: "Join port of another member, in case the first fails. May be repeated.")
    var otherPorts: [Endpoint] = []

    @Option(
        name: .long, help: "Token that `chappe join-cmd` printed. Without one, this needs the operator's key."
    )
    var token: String?

    @Flag(name: .long, help: "First enable and start the systemd service.") var start = false

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        if start { try CommandSequence.startingService.run() }
        let joining = try Joining(token: token, key: key, identity: identity, client: client, screen: screen)
        try etcd.check(client)
        let mark = MemberMark(client)
        let joined = try joining.join(through: [joinPort] + otherPorts)
        mark?.create(orWarnOn: screen)
        let own = joined.members.first { $0.isSelf }
        let takesMail = own?.isWitness != true
        let settled = try settle(as: takesMail ? own?.name ?? "" : nil, client, on: screen)
        let (lines, outcome) = try etcd.perform(client, on: screen)
        let list: MemberList = etcd.coordinator ? try client.get(Routes.members) : settled ?? joined
        try screen.answer(
            form, list, rows: list.members, brief: list.cluster.map { [$0] } ?? [],
            page: [Table.harmless(Self.sentence(list))]
                + form.lines(MembersPage.table(list, wide: form.output == .wide)) + lines)
        if takesMail, let obstacle = (try? client.get(Routes.status))?.intake.stopped {
            screen.warn(Table.harmless("chappe: no mail is accepted yet: \(obstacle); see `chappe status`"))
        }
        if takesMail, joining.isReplacementLine || (try? client.get(Routes.cluster))?.isReplacement == true {
            LostMemberMail(screen: screen) { try? client.get(Routes.copies) }.waitForCopies()
        }
        return outcome
    }

    /// Returns the members once the node is ready. Nil for a witness, which has no name here, and for an old node.
    private func settle(as name: String?, _ client: AdminClient, on screen: Screen) throws -> MemberList? {
        while true {  // ends: `waitUntilReady` gives up
            let hasWaited = try name.map { try waitUntilReady(as: $0, client, on: screen) } ?? false
            waitForVote(client, on: screen)
            guard hasWaited else { return nil }
            // A node that has kept its key restarts when the members find that its store is new.
            do { return try client.get(Routes.members) } catch {
                guard case .unreachable = error else { throw error }
            }
        }
    }

    /// The node fetches the cluster's configuration and customers, and may restart with them.
    /// Returns false if it is too old for that.
    private func waitUntilReady(as name: String, _ client: AdminClient, on screen: Screen) throws -> Bool {
        let (progress, end) = (ProgressLine(on: screen), ContinuousClock.now + .seconds(600))
        let answerEnd = ContinuousClock.now + Self.answerPatience
        defer { progress.clear() }
        repeat {
            do throws(AdminClient.Failure) {
                let state = try client.get(Routes.configurationState)
                let (own, ordered) = (
                    state.members[name], state.history.first { $0.canary == nil }?.number ?? 0
                )
                if let failure = own?.failure {
                    throw .problem(
                        AdminProblem(
                            .refused,
                            "\(name) has joined, but cannot use the cluster's configuration: \(failure)",
                            advice: "see `chappe status`"))
                }
                // Until another member answers, the node may not know that there is a configuration.
                let isInformed = state.members.count > 1 || state.unanswered.isEmpty || .now >= answerEnd
                if isInformed, own?.isReady == true, own?.order ?? 0 >= ordered { return true }
            } catch {
                if case .problem(let problem) = error, problem.code == .notFound { return false }
                if case .problem(let problem) = error, problem.code == .refused { throw error }
            }
            progress.show("fetching the cluster's configuration and customers")
        } while .now < end && screen.pause(.milliseconds(100)) != nil
        throw Complaint("\(name) has joined, but does not accept mail yet; see `chappe status`", .partial)
    }

    /// A third member helps in a failure only once it votes. Members of another version may never let it.
    private func waitForVote(_ client: AdminClient, on screen: Screen) {
        let (progress, end) = (ProgressLine(on: screen), ContinuousClock.now + Self.votePatience)
        defer { progress.clear() }
        while let metrics = try? client.octets(Routes.metrics),
            metrics.split(separator: 0x0A).contains(where: {
                $0.elementsEqual("chappe_agreement_is_voter 0".utf8)
            }),
            let members = try? client.get(Routes.members).members,
            Set(members.compactMap { $0.load?.version }).count < 2
        {
            guard .now < end, screen.pause(.milliseconds(100)) != nil else {
                progress.clear()
                let down = members.filter { [.suspect, .parked, .dead].contains($0.state) }.map(\.name)
                let advice = down.isEmpty ? "see `chappe status`" : "start \(down.joined(separator: ", "))"
                return screen.warn(
                    "chappe: this node does not vote yet, so a dead member's mail may wait; \(advice)")
            }
            progress.show("waiting until this node votes")
        }
    }

    static func sentence(_ list: MemberList) -> String {
        let own = list.members.first { $0.isSelf }?.name ?? "this node"
        return "\(own) is a member of cluster \(list.cluster ?? "-")"
    }
}
