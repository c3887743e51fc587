import AdminProtocol
import FilterPolicy
import MailValues

/// Formats the history of a message, one line for each event.
enum MessageHistory {
    static func lines(_ explanation: Explanation, wide: Bool, now: Timestamp) -> [String] {
        var lines: [String] = []
        var day = ""
        for event in explanation.events {
            let time = event.at?.description ?? ""
            if time.count >= 23, time.prefix(10) != day {
                day = String(time.prefix(10))
                lines.append(day)
            }
            let clock = time.count >= 23 ? String(time.dropFirst(11).prefix(12)) : "--:--:--.---"
            let kind = event.kind.uppercased()
            let padding = String(repeating: " ", count: max(0, 11 - kind.count))
            lines.append(Table.harmless("\(clock)  \(kind)\(padding) \(sentence(event, wide: wide))"))
            lines += (event.list("address_steps") + checks(event) + event.list("changes")).map {
                Table.harmless("              \($0)")
            }
        }
        lines.append(Table.harmless(endByFilter(explanation) ?? end(explanation, now: now)))
        return lines
    }

    /// The fields that are printed on lines of their own.
    private static let checkFields = [
        "authentication", "score", "findings", "not_checked", "decision", "changes",
    ]

    private static func checks(_ event: EventRecord) -> [String] {
        guard let score = event.fields["score"]?.description else { return event.list("authentication") }
        let sum = ScorePage.lines(
            score: score, findings: event.list("findings"), notChecked: event.list("not_checked"),
            decision: event.list("decision"))
        return event.list("authentication") + sum
    }

    /// The last line for a message that never entered the queue.
    private static func endByFilter(_ explanation: Explanation) -> String? {
        guard let last = explanation.events.last else { return nil }
        if last.kind == "rejection" { return "It was refused and never queued." }
        if last.fields["asked_by"] != nil {
            return "Another mail server asked for the verdict, and has the message."
        }
        if last.fields["operation"] == .text("discard") { return "It was accepted and discarded." }
        if last.fields["operation"] == .text("suppress") {
            return "It was accepted and not sent, because of the suppression list."
        }
        if last.fields["copies"] == nil, let until = last.fields["recoverable_until"] {
            return
                "It was dropped. Until \(until.description), this undoes it: chappe dropped recover \(explanation.id)"
        }
        guard explanation.events.contains(where: { $0.fields["held_by"] == .text("quarantine") }) else {
            return nil
        }
        let end = explanation.events.last {
            $0.fields["remaining"] == .number(0) || $0.fields["operation"] == .text("recover")
        }
        let isOver = end?.fields["remaining"] != nil || last.fields["operation"] == .text("purge")
        return isOver
            ? "It is not in quarantine any more."
            : "It is in quarantine: chappe quarantine show \(explanation.id)"
    }

    private static func end(_ explanation: Explanation, now: Timestamp) -> String {
        guard let entry = explanation.entry else {
            return explanation.unanswered?.isEmpty == false
                ? "It is not in the queue of a member that has answered." : "It is not in the queue any more."
        }
        let waiting = entry.recipients.filter { $0.state == .waiting }.count
        let rest = "\(Wording.count(waiting, "recipient")) waiting"
        switch entry.state {
        case .held:
            let hold = entry.holdText.map { " by \($0)" } ?? ""
            return Table.harmless("It is held\(hold); \(rest).")
        case .active: return "It is being delivered; \(rest)."
        case .waiting, .deferred:
            let obstacle = entry.obstacleText.map { " It cannot be sent now: \($0)." } ?? ""
            return Table.harmless(
                "It is in the queue, next attempt \(Wording.wait(until: entry.nextAttempt, now: now)); \(rest)."
                    + obstacle)
        }
    }

    /// Fields that only `-o wide` shows.
    private static let details: Set<String> = [
        "session", "reused", "age_ms", "cipher", "fingerprints", "paths", "counts", "further_to",
    ]

    private static func sentence(_ event: EventRecord, wide: Bool) -> String {
        var rest = event.fields
        var words: [String] = []
        func take(_ name: String) -> String? { rest.removeValue(forKey: name)?.description }
        if let from = take("from") { words.append("from \(Wording.sender(from))") }
        if let to = take("to") { words.append("to \(to)") }
        for name in checkFields { rest[name] = nil }
        (rest["address_steps"], rest["aliases"]) = (nil, nil)
        rest["rcpt_to"] = nil  // repeats `to` as a list
        if let host = take("host") {
            let address = take("address").map { "[\($0)]" } ?? ""
            words.append("\(event.kind == "delivery" ? "by" : "at") \(host)\(address)")
        }
        if let client = take("client") {
            let name = take("client_name").map { "\($0) " } ?? ""
            let hello = take("hello").map { " (\($0))" } ?? ""
            words.append("client \(name)[\(client)]\(hello)")
        }
        if let size = rest["size"], case .number(let octets) = size {
            rest["size"] = nil
            words.append(Wording.octets(Int(octets)))
        }
        if let reply = take("reply") { words.append("\"\(reply)\"") }
        if let age = rest["age_ms"], case .number(let milliseconds) = age, event.kind == "delivery", !wide {
            words.append("after \(duration(milliseconds))")
        }
        for (name, value) in rest.sorted(by: { $0.key < $1.key }) where wide || !details.contains(name) {
            let text = name == "by" ? Caller.displayName(of: value.description) : value.description
            words.append("\(name)=\(text.contains(" ") ? "\"\(text)\"" : text)")
        }
        return words.joined(separator: "  ")
    }

    private static func duration(_ milliseconds: Int64) -> String {
        milliseconds < 10_000 ? "\(milliseconds) ms" : Wording.span(seconds: milliseconds / 1000)
    }
}

extension EventRecord {
    func list(_ name: String) -> [String] {
        if case .list(let items) = fields[name] { items } else { [] }
    }
}
