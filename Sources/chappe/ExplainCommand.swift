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
            have it.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "Full queue id, or Message-ID.") var id: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let isMessageID = id.utf8.contains(0x40) || id.utf8.first == 0x3C
        let resource = "explain/\(try isMessageID ? AdminClient.escaped(id) : MessageID.checked(id))"
        // Printed unchanged, to keep the fields of each event in their recorded order.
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
