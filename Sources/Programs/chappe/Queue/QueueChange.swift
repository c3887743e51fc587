import AdminClient
import AdminProtocol
import ArgumentParser

/// A command that changes the queue. It counts the messages first, and asks for confirmation if they are many.
protocol QueueChangeCommand: NodeCommand {
    var change: ChangeOptions { get }
    static var action: QueueAction { get }
    /// Default for --reason. If nil, the option is required.
    static var usualReason: String? { get }
}

struct ChangeOptions: ParsableArguments {
    @OptionGroup var form: OutputOptions
    @OptionGroup var filter: FilterOptions

    @Option(name: .long, help: "Reason, recorded in the event log. Required for hold, bounce and delete.")
    var reason: String?

    @Flag(name: .long, help: "Act on all members of the cluster, and not only on this node.")
    var allNodes = false

    @Flag(name: .long, help: "Only count the selected messages; change nothing.")
    var dryRun = false

    @Flag(
        name: [.customShort("y"), .long],
        help: "Do not ask for confirmation when more than 100 messages are selected.")
    var yes = false
}

extension QueueChangeCommand {
    /// Changing more messages than this needs confirmation.
    static var unaskedMost: Int { 100 }

    func validate() throws {
        guard change.dryRun || change.reason != nil || Self.usualReason != nil else {
            throw ValidationError("--reason is missing: give a reason for the event log")
        }
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        change.filter.warnOfMissingUnits(on: screen)
        let filters = try change.filter.filters
        guard !filters.contains(where: \.isEmpty) else {
            throw Complaint("no message is selected: give ids, a filter, or --all", .usage)
        }
        let (planned, sound) = try plan(filters, client, on: screen)
        let isWhole = sound.count == filters.count
        if change.dryRun || planned.matched == 0 {
            try tell(planned, on: screen)
            return planned.matched == 0 || planned.unanswered != nil || !isWhole ? .partial : .ok
        }
        if planned.matched > Self.unaskedMost, !change.yes {
            try screen.requireConfirmation(
                to: "\(Self.action.rawValue) \(Wording.count(planned.matched, "message"))")
        }
        let (done, failures) = try send(sound, client, on: screen)
        try tell(done, on: screen)
        return done.changed < done.matched || failures > 0 || done.unanswered != nil || !isWhole
            ? .partial : .ok
    }

    /// Counts the matches. An id prefix that matches no message or several is skipped; the other ids are
    /// processed.
    private func plan(
        _ filters: [QueueFilter], _ client: AdminClient, on screen: Screen
    ) throws -> (sum: QueueChangeAnswer, sound: [QueueFilter]) {
        var sum = QueueChangeAnswer(action: Self.action, dryRun: true, matched: 0, changed: 0, ids: [])
        var sound: [QueueFilter] = []
        for filter in filters {
            let planned = try send(filter, dryRun: true, client)
            if let id = filter.id, planned.matched != 1, filters.count > 1 || planned.matched > 1 {
                let problem =
                    planned.matched == 0
                    ? "no matching message has an id that begins with \(id)"
                    : "\(Wording.count(planned.matched, "message")) begin with \(id): give more of the id"
                guard filters.count > 1 else { throw Complaint(problem, .refused) }
                screen.warn("chappe: \(problem)")
                continue
            }
            sum.add(planned)
            sound.append(filter)
        }
        return (sum, sound)
    }

    /// Applies each filter, and continues after a failure. With a single filter, the failure is thrown.
    private func send(
        _ filters: [QueueFilter], _ client: AdminClient, on screen: Screen
    ) throws -> (sum: QueueChangeAnswer, failures: Int) {
        var sum = QueueChangeAnswer(action: Self.action, dryRun: false, matched: 0, changed: 0, ids: [])
        var failures = 0
        for filter in filters {
            do {
                sum.add(try send(filter, dryRun: false, client))
            } catch {
                let complaint = Complaint(any: error)
                guard filters.count > 1 else { throw complaint }
                failures += 1
                screen.warn("chappe: \(filter.id ?? "a filter"): \(complaint.message)")
                if complaint.outcome == .unreachable { break }
            }
        }
        return (sum, failures)
    }

    private func send(
        _ filter: QueueFilter, dryRun: Bool, _ client: AdminClient
    ) throws -> QueueChangeAnswer {
        var request = QueueChangeRequest(
            filter: filter, reason: change.reason ?? Self.usualReason ?? "", dryRun: dryRun)
        request.allNodes = change.allNodes ? true : nil
        let answer = try client.longRunning.send(request, to: Routes.queueChange(Self.action))
        guard !change.allNodes || answer.nodes != nil else {
            throw Complaint("the running node does not know --all-nodes: restart it", .refused)
        }
        return answer
    }

    private func tell(_ answer: QueueChangeAnswer, on screen: Screen) throws {
        try screen.answer(change.form, answer, brief: answer.ids, page: [Self.sentence(answer)])
        for (name, reason) in (answer.unanswered ?? [:]).sorted(by: { $0.key < $1.key }) {
            screen.warn(
                Table.harmless("chappe: no result from \(name) (\(reason)); run the command again later"))
        }
        if let others = answer.otherNodes, change.filter.ids.isEmpty || answer.matched == 0 {
            screen.warn(
                "chappe: this applies to this node only; add --all-nodes for \(others.joined(separator: ", ")) too"
            )
        }
        screen.warn(
            holdersBehind: answer.holdersBehind ?? [],
            answer.action == .release ? "the mail may be held there again" : "the mail may be sent")
    }

    static func sentence(_ answer: QueueChangeAnswer) -> String {
        guard let held = answer.stillHeld else { return counts(answer) }
        return "\(counts(answer)); \(Wording.count(held)) still held for another reason: "
            + "check with `chappe queue show ID`, then release again"
    }

    private static func counts(_ answer: QueueChangeAnswer) -> String {
        let matched = Wording.count(answer.matched, "message")
        if answer.matched == 0 { return "no message matches" }
        let verb = answer.dryRun ? "would \(answer.action.rawValue)" : answer.action.past
        if answer.changed == answer.matched { return "\(verb) \(matched)" }
        let count = answer.changed == 0 ? "none" : Wording.count(answer.changed)
        return "\(verb) \(count) of \(matched): \(obstacle(answer))"
    }

    private static func obstacle(_ answer: QueueChangeAnswer) -> String {
        let moving = "messages that are being delivered or need no change were skipped"
        let rest = answer.matched - answer.changed
        if let offered = answer.offered {
            let reason =
                "\(Wording.count(offered)) \(offered == 1 ? "is" : "are") held for a handover to another node "
                + "and cannot be changed here (see `chappe status`)"
            var others = answer
            (others.matched, others.offered) = (answer.matched - offered, nil)
            return offered >= rest ? reason : "\(reason); \(obstacle(others))"
        }
        let unfit = min(answer.inapplicable ?? 0, rest)
        guard unfit > 0, let state = answer.action.skipReason(unfit) else { return moving }
        return unfit == rest ? state : "\(state); \(moving)"
    }
}

extension QueueAction {
    var past: String {
        switch self {
        case .hold: "held"
        case .release: "released"
        case .retry: "rescheduled"
        case .bounce: "bounced"
        case .delete: "deleted"
        }
    }

    /// Why the action skipped `count` messages. Nil if it applies to messages in any state.
    fileprivate func skipReason(_ count: Int) -> String? {
        let are = "\(Wording.count(count)) \(count == 1 ? "is" : "are")"
        return switch self {
        case .hold: "\(are) held already"
        case .release: "\(are) not held"
        case .retry: "\(are) held, and not tried before `chappe queue release`"
        case .bounce, .delete: nil
        }
    }
}
