import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues
import Membership

/// `chappe leave`
struct LeaveCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Hand a node's queue over to the other members, and remove the node from the cluster.",
        discussion: """
            The node stops accepting mail and hands every message over; the command exits 0 when another member has stored \
            each one. If a receiver does not answer, the node waits for it. If the node itself is restarted, run the command \
            again, unless it was given with --node. A second call only shows the progress.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var other: OtherMemberOptions

    @Option(name: .long, help: "Reason, recorded in the event log.")
    var reason = "told to leave"

    @Flag(name: .long, help: "Start the handover and return at once. Exits 1 if it is not finished.")
    var noWait = false

    @Flag(name: .long, help: "Cancel leaving. Messages that were handed over stay with their receivers.")
    var stay = false

    @Flag(
        name: .long,
        help: ArgumentHelp(
            "Leave without contacting the other members, and keep the queue.",
            discussion:
                "Use this if the operator's key is lost, or `chappe init` was run on two machines."))
    var keepQueue = false

    private static let pause: Duration = .milliseconds(500)
    /// After this many pauses, a member should have begun to leave.
    private static let checksUntilLate = 20

    func validate() throws {
        guard keepQueue else { return }
        guard !stay, !noWait, other.member == nil else {
            throw ValidationError(
                "use --keep-queue on the node that leaves, without --node, --stay or --no-wait"
            )
        }
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        if keepQueue {
            return try Departure.perform(try Operator.reason(reason), client, form, on: screen)
        }
        if !stay, let list = try? client.get(Routes.members),
            let leaver = try other.member.map(list.member) ?? list.members.first(where: \.isSelf)
        {
            let warnings = [
                LeavePage.warning(about: leaver, among: list.members),
                LeavePage.copyWarning(about: leaver, among: list.members),
            ]
            for case let warning? in warnings { screen.warn(Table.harmless("chappe: warning: \(warning)")) }
        }
        if !stay {
            other.warnOfSolePools("that mail waits until another member gets an address", client, on: screen)
        }
        let ordered = try other.give(
            .leave, stay ? "stays" : "leaves", isLifted: stay, reason: reason, client, form, on: screen)
        if let ordered = ordered?.member {
            return stay ? .ok : noWait ? .partial : try watch(ordered, client, on: screen)
        }
        let request = LeaveRequest(reason: reason)
        if stay {
            let progress = try client.send(request, to: Routes.stay)
            try screen.answer(form, progress, page: LeavePage.lines(progress))
            return progress.phase == .staying ? .ok : .partial
        }
        let progress = try follow(client.send(request, to: Routes.leave), client, on: screen)
        try screen.answer(form, progress, page: LeavePage.lines(progress))
        return progress.phase == .left && progress.waiting == 0 ? .ok : .partial
    }

    /// Shows progress until this node has left or leaving is cancelled.
    private func follow(
        _ first: LeaveProgress, _ client: AdminClient, on screen: Screen
    ) throws -> LeaveProgress {
        let progressLine = ProgressLine(on: screen)
        defer { progressLine.clear() }
        var progress = first
        var told: String?
        while !noWait, progress.phase != .left, progress.phase != .staying {
            if let obstacle = progress.obstacle, obstacle != told {
                progressLine.clear()
                screen.warn(Table.harmless("chappe: the handover is stalled: \(obstacle)"))
                told = obstacle
            }
            progressLine.show(Table.harmless(LeavePage.brief(progress)))
            guard screen.pause(Self.pause) != nil else { break }
            do throws(AdminClient.Failure) {
                progress = try client.get(Routes.leaveProgress)
            } catch {
                progressLine.clear()
                // It was evicted meanwhile, for instance.
                if case .problem(let problem) = error, problem.code == .refused { throw error }
                let rest = Wording.count(progress.waiting, "message")
                throw Complaint(
                    "\(Complaint(error).message); at the last check, \(rest) were still to be handed over. Nothing is lost: "
                        + "once it runs again, repeat `chappe leave`", .unreachable)
            }
        }
        return progress
    }

    /// Shows progress until this node sees that the other member has left.
    private func watch(_ row: MemberRow, _ client: AdminClient, on screen: Screen) throws -> Outcome {
        let progressLine = ProgressLine(on: screen)
        defer { progressLine.clear() }
        var (told, checks) = (String?.none, 0)
        while screen.pause(Self.pause) != nil {
            checks += 1
            let list = try client.get(Routes.members)
            guard let now = list.members.first(where: { $0.node == row.node }), now.state != .left else {
                progressLine.clear()
                if form.isTable && !form.quiet { screen.say(Table.harmless("\(row.name) has left")) }
                return .ok
            }
            if let obstacle = obstacle(of: now, isLate: checks > Self.checksUntilLate, client),
                obstacle != told
            {
                progressLine.clear()
                screen.warn(Table.harmless("chappe: the leave of \(row.name) is stalled: \(obstacle)"))
                told = obstacle
            }
            let queue = now.load.map { Wording.count($0.queuedMessages, "message") } ?? "an unknown number"
            progressLine.show(Table.harmless("\(row.name) \(now.letters): \(queue) in its queue"))
        }
        return .partial
    }

    private func obstacle(of member: MemberRow, isLate: Bool, _ client: AdminClient) -> String? {
        guard member.state != .dead, member.state != .parked else {
            return
                "it is not running. Start it, or run `chappe force-leave \(member.name)` if it is gone for good"
        }
        let progress = try? client.get(Routes.memberLeaveProgress, query: [("node", member.name)])
        if let obstacle = progress?.obstacle { return obstacle }
        // Version 0.3.0 reports no progress, and does not try again after a refusal.
        let isIdle = progress.map { $0.phase == .staying } ?? (member.state == .alive)
        return isIdle && isLate ? "it has not begun. Run `chappe leave` there" : nil
    }
}

/// Formats the progress of a handover.
enum LeavePage {
    static func lines(_ progress: LeaveProgress) -> [String] {
        var lines = [brief(progress)]
        for receiver in progress.heirs {
            lines.append("  \(receiver.name) received \(Wording.count(receiver.messages, "message"))")
        }
        if let obstacle = progress.obstacle { lines.append("The handover is stalled: \(obstacle)") }
        if let count = progress.possibleDuplicates {
            let messages = Wording.count(count, "message")
            lines.append("\(messages) taken back from an evicted receiver may be delivered twice")
        }
        return lines.map(Table.harmless)
    }

    /// What the cluster loses with this member.
    static func warning(about leaver: MemberRow, among members: [MemberRow]) -> String? {
        let rest = members.filter { $0.node != leaver.node && $0.state != .left && $0.state != .quarantined }
        guard leaver.state != .left, rest.count >= 2 else { return nil }
        if rest.count(where: { $0.state == .dead }) * 2 >= rest.count {
            return "after this leave, too few members are running to take over mail or to change customers; "
                + "start, replace or evict the dead ones"
        }
        guard rest.count == 2 else { return nil }
        if rest.contains(where: { $0.isWitness == true }) {
            return "only one member that takes mail remains, so its mail has no second copy"
        }
        return
            "two members remain, and neither has a majority if the other dies; a witness helps (runbooks/witness.md)"
    }

    /// If only one member can store mail, it receives the queue, and no other member can hold the copies.
    static func copyWarning(about leaver: MemberRow, among members: [MemberRow]) -> String? {
        let storing = members.filter { $0.isWitness != true && $0.state != .left && $0.state != .quarantined }
        let rest = storing.filter { $0.node != leaver.node }
        let usable = rest.filter { storageFault(of: $0) == nil }
        guard storing.contains(leaver), rest.count > 1, usable.count == 1, let receiver = usable.first else {
            return nil
        }
        let count = [leaver, receiver].compactMap(\.load?.queuedMessages).reduce(0, &+)
        let queued = count > 0 ? " and up to \(Wording.count(count, "queued message"))" : ""
        return "after this leave, new mail\(queued) on \(receiver.name) will have no second copy, because "
            + rest.compactMap(storageFault).joined(separator: " and ")
            + "; repair that, and check `chappe copies` before you wipe \(leaver.name)"
    }

    private static func storageFault(of member: MemberRow) -> String? {
        if member.state == .dead || member.state == .parked { return "\(member.name) is not running" }
        if member.load?.isDiskFull == true { return "the disk of \(member.name) is full" }
        return member.state == .sick ? "the store of \(member.name) cannot write" : nil
    }

    static func brief(_ progress: LeaveProgress) -> String {
        if progress.phase == .staying { return "stays in the cluster" }
        var words = [
            "\(Wording.count(progress.handedOver)) of \(Wording.count(progress.messages, "message")) handed over",
            "\(Wording.count(progress.delivered)) delivered", "\(Wording.count(progress.bounced)) bounced",
        ]
        if progress.waiting > 0 {
            words.append("\(Wording.count(progress.waiting)) still to be handed over")
        }
        return "\(progress.phase.words): \(words.joined(separator: ", "))"
    }
}

extension LeaveProgress.Phase {
    fileprivate var words: String {
        switch self {
        case .staying: "stays"
        case .stoppingIntake: "stops accepting mail"
        case .giving: "hands over"
        case .confirming: "checks that the receivers have stored everything"
        case .bequeathing: "tells the others which messages it had taken over"
        case .signing: "announces that it leaves"
        case .left: "has left"
        }
    }
}
