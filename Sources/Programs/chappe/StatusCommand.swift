import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe status`
struct StatusCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the state of the cluster and of this node.",
        discussion: "Exits 0 if healthy, 1 if degraded, 2 if critical.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let status = try client.quick.get(Routes.status)
        try screen.answer(form, status, page: Self.lines(status, wide: form.output == .wide))
        return status.health.outcome
    }

    static func lines(_ status: NodeStatus, wide: Bool) -> [String] {
        let now = status.now.timestamp
        var table = Table([("", .left), ("", .left)])
        for line in status.cluster.map(ClusterLines.of) ?? [] { table.add([line.title, line.text]) }
        let state = status.isDraining ? "draining" : status.health.rawValue
        table.add([
            "node",
            "\(status.hostname)   \(state)   version \(status.version)   "
                + "up \(Wording.age(of: status.startedAt, now: now))   pid \(status.pid)",
        ])
        table.add(["intake", intake(status.intake)])
        table.add(["queue", queue(status, now: status.now)])
        table.add(["delivery", delivery(status.delivery)])
        table.add(["store", store(status.store)])
        if let history = status.history { table.add(["history", reach(history, status.quarantine)]) }
        table.add(["events", events(status.events)])
        if let path = status.configurationPath {
            let loaded =
                status.configurationLoadedAt.map { ", loaded \(Wording.age(of: $0, now: now)) ago" } ?? ""
            table.add(["config", path + loaded])
        }
        if wide {
            for listener in status.listeners {
                table.add(["listener", "\(listener.name)   \(listener.address)"])
            }
        }
        for problem in status.problems.sorted(by: { $0.severity > $1.severity }) {
            let word =
                problem.severity == .critical ? "CRITICAL" : problem.severity == .degraded ? "WARN" : "note"
            table.add([word, problem.advice.map { "\(problem.what): \($0)" } ?? problem.what])
        }
        return table.lines(withHeaders: false)
    }

    private static func intake(_ intake: NodeStatus.Intake) -> String {
        let counts =
            "\(Wording.count(intake.accepted)) accepted   \(Wording.count(intake.refused)) refused   "
            + "\(Wording.count(intake.refusedTemporarily)) refused temporarily   \(Wording.count(intake.sessions, "session"))"
        return intake.stopped.map { "STOPPED: \($0)   \(counts)" } ?? counts
    }

    private static func queue(_ status: NodeStatus, now: Moment) -> String {
        let (queue, scheduled) = (status.queue, status.queue.scheduled ?? 0)
        var parts = [
            Wording.count(queue.messages, "message") + (queue.isLoaded ? "" : " so far (still reading)")
        ]
        // A message has a delivery for each destination, so these may be more than there are messages.
        parts.append(
            "deliveries: \(Wording.count(queue.active)) active, \(Wording.count(queue.deferred - scheduled)) deferred, "
                + (scheduled > 0 ? "\(Wording.count(scheduled)) scheduled, " : "")
                + "\(Wording.count(queue.held)) held")
        if let offered = queue.offered, offered > 0 {
            parts.append("\(Wording.count(offered)) offered to others")
        }
        if let oldest = queue.oldest { parts.append("oldest \(Wording.age(of: oldest, now: now.timestamp))") }
        if let due = queue.dueWithinMinute { parts.append("next 60s: \(Wording.count(due))") }
        if let octets = queue.octets { parts.append(Wording.octets(octets)) }
        if let count = queue.quarantined { parts.append("also \(Wording.count(count)) in quarantine") }
        return parts.joined(separator: "   ")
    }

    private static func delivery(_ delivery: NodeStatus.Delivery) -> String {
        var parts = [
            "\(Wording.count(delivery.delivered)) delivered", "\(Wording.count(delivery.deferred)) deferred",
            "\(Wording.count(delivery.bounced)) bounced", "\(Wording.count(delivery.expired)) expired",
            Wording.count(delivery.connections, "connection"),
        ]
        if delivery.possibleDuplicates > 0 {
            parts.append(Wording.count(delivery.possibleDuplicates, "possible duplicate"))
        }
        if let stopped = delivery.stopped { parts.insert("STOPPED: \(stopped)", at: 0) }
        return parts.joined(separator: "   ")
    }

    private static func store(_ store: NodeStatus.Store) -> String {
        var parts = [
            "format \(store.format)", "\(Wording.octets(store.freeOctets)) free",
            "\(Wording.octets(store.reserveOctets)) reserved",
        ]
        if let used = store.usedOctets { parts.insert("\(Wording.octets(used)) used", at: 1) }
        if let sick = store.sick { parts.insert("SICK: \(sick)", at: 0) }
        return parts.joined(separator: "   ")
    }

    private static func reach(_ history: NodeStatus.Reach, _ quarantine: NodeStatus.Reach?) -> String {
        func text(_ reach: NodeStatus.Reach) -> String {
            guard let seconds = reach.seconds else { return "is empty" }
            return "reaches back \(Wording.span(seconds: Int64(seconds))) "
                + "of \(Wording.span(seconds: Int64(reach.settingSeconds)))"
        }
        return text(history) + (quarantine.map { "   quarantine \(text($0))" } ?? "")
    }

    private static func events(_ events: NodeStatus.Events) -> String {
        let written = "\(Wording.count(events.written)) written"
        return events.dropped == 0 ? written : "\(written)   \(Wording.count(events.dropped)) DROPPED"
    }
}
