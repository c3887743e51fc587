import FilterValues
import MailValues
import MessageAnalysis

/// Compares the Received fields with the client that sent them.
enum ReceivedRules {
    static let all: [Rule] = [
        Rule("_received.none") { $0.receivedCount <= 2 && $0.earlierHops?.isEmpty == true ? "" : nil },
        Rule("_received.few") { $0.earlierHops.map { $0.count <= 2 } == true ? "" : nil },
        Rule("_received.by-other", check: otherServer),
        // The field says that the client handed the message to a server, but the client itself delivers it.
        Rule("_received.from-client") {
            guard let hop = $0.earlierHops?.first(where: { $0.by != nil }), let client = $0.context.client
            else { return nil }
            return hop.address == client || hop.helloName == client.description ? "from \(client)" : nil
        },
        Rule("_received.by-client-line") {
            guard let hop = $0.earlierHops?.first(where: { $0.by != nil }), let by = hop.by else {
                return nil
            }
            return by == $0.reverseName?.name || by == $0.context.client?.description ? "by \(by)" : nil
        },
    ]

    /// The server that wrote the newest field, if it is in another domain than the client.
    private static func otherServer(_ message: RuleMessage) -> String? {
        guard message.context.reverseName != .unknown,
            let by = message.earlierHops?.lazy.compactMap(\.by).first,
            by.utf8.contains(0x2E), by != message.hello?.name
        else { return nil }
        let server = HostName(by)
        guard server.address == nil, !internalSuffixes.contains(server.topLevelDomain) else { return nil }
        return message.clientBelongs(to: server.registrableDomain) ? nil : "by \(by)"
    }

    private static let internalSuffixes: Set = [
        "local", "localdomain", "lan", "internal", "corp", "home", "intern",
    ]
}
