import AdminClient
import AdminProtocol
import ArgumentParser
import Quarantine
import QueueEngine

/// Selects the quarantined messages that match all given conditions.
struct QuarantineSelection: ParsableArguments {
    @Argument(help: "Ids or id prefixes.") var ids: [String] = []
    @Option(name: .long, help: .addresses("envelope sender or From field"))
    var from: String?
    @Option(name: .long, help: .addresses("recipient")) var to: String?
    @Option(name: .long, help: "Select by text in the reason or in a finding's name.")
    var finding: String?
    @Option(name: .long, help: "Select messages in which only this virus signature was found.")
    var signature: String?
    @Option(name: .long, help: "Select messages older than this: 15m, 4h, 2d.") var olderThan: String?
    @Option(name: .long, help: "Select messages younger than this: 15m, 4h, 2d.") var youngerThan: String?
    @OptionGroup var owner: TenantOption

    var query: [(name: String, value: String)] {
        [
            ("sender", from), ("recipient", to), ("finding", finding), ("olderThan", olderThan),
            ("youngerThan", youngerThan), ("signature", signature), ("tenant", owner.tenant),
        ]
        .compactMap { name, value in value.map { (name, $0) } }
    }

    func validate() throws {
        if query.contains(where: \.value.isEmpty) { throw ValidationError("a filter option is empty") }
        for case let age? in [olderThan, youngerThan] where age.last?.isNumber == true {
            throw ValidationError("\(age) has no unit: add s, m, h, d or w")
        }
    }

    /// The matching messages. It warns of each id that is not found and of each member that does not answer.
    func find(
        limit: Int = .max, needsUniqueIDs: Bool = false, _ client: AdminClient, on screen: Screen
    ) throws -> (page: QuarantinePage, isComplete: Bool) {
        var all = QuarantinePage()
        var isComplete = true
        for id in ids.isEmpty ? [nil] : ids as [String?] {
            var found = QuarantinePage()
            repeat {
                let more = [("id", id), ("cursor", found.next), ("limit", "\(limit)")]
                found.append(
                    try client.get(
                        Routes.quarantine,
                        query: query + more.compactMap { name, value in value.map { (name, $0) } }))
            } while found.next != nil && found.entries.count < limit
            if let id, needsUniqueIDs, Set(found.entries.map(\.id)).count > 1 {
                throw Complaint("several ids begin with \(id): give more of the id", .refused)
            }
            if let id, found.entries.isEmpty {
                let place = found.unanswered.isEmpty ? "" : " of a member that has answered"
                screen.warn(
                    Table.harmless(
                        "chappe: \(id) was not found in the quarantine\(place); see `chappe explain \(id)`"))
                isComplete = false
            }
            all.append(found)
        }
        all.limit(to: limit)
        // A silent member has nothing to add if each message was named by its full id, and was found.
        if needsUniqueIDs, !ids.isEmpty, Set(ids.map { $0.uppercased() }) == Set(all.entries.map(\.id)) {
            return (all, true)
        }
        for member in all.unanswered { screen.warn(member, "its messages are left out") }
        return (all, isComplete && all.unanswered.isEmpty)
    }
}

struct QuarantineChangeOptions: ParsableArguments {
    @OptionGroup var form: OutputOptions
    @OptionGroup var selection: QuarantineSelection
    @Flag(name: .long, help: "Select all messages.") var all = false
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String?
    @Flag(name: .long, help: "Only list the selected messages; change nothing.") var dryRun = false
    @Flag(name: .shortAndLong, help: "Do not ask for confirmation when more than 100 messages are selected.")
    var yes = false

    func perform(
        _ action: QuarantineAction, allowDangerous: Bool = false, _ client: AdminClient, on screen: Screen
    ) throws -> Outcome {
        guard all || !selection.ids.isEmpty || !selection.query.isEmpty else {
            throw Complaint("no message is selected: give ids, a filter, or --all", .usage)
        }
        let (page, isComplete) = try selection.find(needsUniqueIDs: true, client, on: screen)
        let ids = Set(page.entries.map(\.id)).sorted()
        guard !ids.isEmpty else {
            throw Complaint("no message matches", page.unanswered.isEmpty ? .notFound : .partial)
        }
        if dryRun {
            try QuarantineCommand.show(page, form, on: screen)
            return isComplete ? .ok : .partial
        }
        let plan = "\(action.rawValue) \(Wording.count(ids.count, "message"))"
        guard ids.count <= QueueDeleteCommand.unaskedMost || yes || screen.confirms("\(plan)?") else {
            throw Complaint("will not \(plan) without confirmation: add --yes", .refused)
        }
        let verb = action == .release ? "released" : "deleted"
        var answer = QuarantineChangeAnswer()
        for batch in ids.batches(of: action.idsMost) {
            let change = QuarantineChange(
                ids: batch, recipient: selection.to, reason: reason ?? "\(verb) by an operator",
                allowDangerous: allowDangerous)
            answer.append(try client.send(change, to: Routes.quarantineChange(action)))
        }
        for member in answer.unanswered where !page.unanswered.map(\.node).contains(member.node) {
            screen.warn(member, "check with `chappe quarantine ls`")
        }
        let missing = Set(ids).subtracting(answer.results.map(\.id)).count
        if missing > 0, answer.unanswered.isEmpty {
            screen.warn(
                "chappe: \(Wording.count(missing, "message")) changed or moved meanwhile; check with `chappe quarantine ls`"
            )
        }
        return try report(answer, verb, of: ids.count, on: screen) && isComplete ? .ok : .partial
    }

    /// Returns whether all messages were changed.
    private func report(
        _ answer: QuarantineChangeAnswer, _ verb: String, of count: Int, on screen: Screen
    ) throws -> Bool {
        var lines: [String] = []
        for item in answer.results {
            if let problem = item.problem {
                screen.warn(Table.harmless("chappe: \(item.id) was not \(verb): \(problem)"))
                continue
            }
            var line = "\(item.id) \(verb) for \(Wording.count(item.recipients, "recipient"))"
            if let id = item.queuedAs { line += ", queued as \(id)" }
            if let owner = item.heldBy {
                line += ", but still held by \(owner): "
                line +=
                    owner.hasPrefix(Envelope.Hold.removedDomainPrefix)
                    ? "the domain was removed or has another owner; see `chappe status` on its node"
                    : "run `chappe queue release` on its node"
            }
            lines.append(Table.harmless(line))
        }
        let behind = Set(answer.results.flatMap { $0.holdersBehind ?? [] }).sorted()
        screen.warn(holdersBehind: behind, "the mail may return to the quarantine")
        let sum = "\(Wording.count(lines.count)) of \(Wording.count(count, "message")) \(verb)"
        try screen.answer(form, answer, rows: answer.results, page: lines + [sum])
        return lines.count >= count
    }
}

extension Screen {
    fileprivate func warn(_ member: MemberFailure, _ consequence: String) {
        warn(Table.harmless("chappe: no result from \(member.node) (\(member.reason)); \(consequence)"))
    }
}
