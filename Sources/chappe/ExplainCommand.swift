import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe explain ID`: everything that happened to a message, and why. By its Message-ID too.
struct ExplainCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Show everything that happened to a message, in order.",
        discussion: """
            The id stands in the 250 to the sender, in Received, and in every event. If you know only the Message-ID from
            the header, name that (quote its angle brackets, or leave them out): each message that came with it is shown.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "The id, whole, or the Message-ID.") var id: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let isMessageID = id.utf8.contains(0x40) || id.utf8.first == 0x3C
        let resource = "explain/\(try isMessageID ? AdminClient.escaped(id) : MessageID.checked(id))"
        // As it came: the node writes the fields of an event in the order in which they were recorded.
        if form.output == .json {
            screen.put(try client.octets(resource) + [0x0A])
            return .ok
        }
        if isMessageID {
            let found: Explanations = try client.get(resource)
            try screen.answer(
                form, found, rows: found.messages.flatMap(\.events), page: page(found, now: screen.now))
            return .ok
        }
        let explanation: Explanation = try client.get(resource)
        try screen.answer(
            form, explanation, rows: explanation.events,
            page: MessageHistory.lines(explanation, wide: form.output == .wide, now: screen.now))
        return .ok
    }

    private func page(_ found: Explanations, now: Timestamp) -> [String] {
        var lines =
            found.omitted == 0 ? [] : ["\(Wording.count(found.omitted, "older message")) left out.", ""]
        for (index, message) in found.messages.enumerated() {
            if index > 0 { lines.append("") }
            if found.messages.count > 1 { lines.append("message \(message.id)") }
            lines += MessageHistory.lines(message, wide: form.output == .wide, now: now)
        }
        return lines
    }
}
