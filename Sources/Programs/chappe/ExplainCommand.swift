import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe explain ID`
struct ExplainCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Show everything that happened to a message, in order.",
        discussion: """
            The queue id appears in the reply to the sender, in the Received header and in every event. You \
            can also give the Message-ID header, with or without angle brackets, to show all messages that \
            have it. In a cluster, the command asks all members and names those that did not answer.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "Full queue id, or Message-ID.") var id: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let isMessageID = id.utf8.contains(0x40) || id.utf8.first == 0x3C
        let octets = try client.octets(Routes.explain, isMessageID ? id : MessageID.checked(id))
        // Printed unchanged, to keep the fields of each event in their recorded order.
        if form.output == .json {
            screen.put(octets + [0x0A])
            return .ok
        }
        var found =
            try isMessageID
            ? client.decoded(octets) : Explanations(messageID: "", messages: [client.decoded(octets)])
        try addCopies(to: &found.messages, client, on: screen)
        try screen.answer(
            form, found, rows: found.messages.flatMap(\.events), page: page(found, now: screen.now))
        warn(of: found.messages.last?.unanswered, on: screen)
        return .ok
    }

    /// Recipients with different results get copies with their own ids, which the events name.
    private func addCopies(to messages: inout [Explanation], _ client: AdminClient, on screen: Screen) throws
    {
        var seen = Set(messages.map(\.id))
        var events = messages.flatMap(\.events)[...]
        while let event = events.popFirst() {
            guard case .list(let ids) = event.fields["copies"] else { continue }
            for id in ids where seen.count < Explanations.longest && seen.insert(id).inserted {
                do throws(any Error) {
                    let copy = try client.get(Routes.explain, id)
                    messages.append(copy)
                    events += copy.events
                } catch {
                    let complaint = Complaint(any: error)
                    guard complaint.outcome == .notFound else { throw complaint }
                    screen.warn(Table.harmless("chappe: warning: \(complaint)"))
                }
            }
        }
    }

    private func warn(of unanswered: [String: String]?, on screen: Screen) {
        for (name, reason) in (unanswered ?? [:]).sorted(by: { $0.key < $1.key }) {
            screen.warn(
                Table.harmless("chappe: warning: \(name) did not answer, so events may be missing: \(reason)")
            )
        }
    }

    /// If one member recorded all events, it is named once instead of in each line.
    private func page(_ explanation: Explanation, now: Timestamp) -> [String] {
        var shown = explanation
        let names = Set(shown.events.compactMap { $0.fields[Explanation.memberField]?.description }).sorted()
        for index in shown.events.indices where names.count == 1 {
            shown.events[index].fields[Explanation.memberField] = nil
        }
        let lines = MessageHistory.lines(shown, wide: form.output == .wide, now: now)
        guard !names.isEmpty else { return lines }
        let queue = shown.queuedOn.map { "; now on \($0)" } ?? ""
        return [Table.harmless("Recorded on \(names.joined(separator: ", "))\(queue).")] + lines
    }

    private func page(_ found: Explanations, now: Timestamp) -> [String] {
        var lines =
            found.omitted == 0 ? [] : ["\(Wording.count(found.omitted, "older message")) left out.", ""]
        for (index, message) in found.messages.enumerated() {
            if index > 0 { lines.append("") }
            if found.messages.count > 1 { lines.append("message \(message.id)") }
            lines += page(message, now: now)
        }
        return lines
    }
}
