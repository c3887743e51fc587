import MailValues

extension FilterDraft {
    enum Command: String {
        case allow = "allow add"
        case block = "block add"
        case blockHost = "host block"
    }

    /// An entry of an allow or block list.
    struct Entry {
        var command: Command
        var subject: String
        var recipient: String?
        var item: Int
    }

    static let patternReason = "it is not an address or a whole domain, and Chappe has no other patterns"

    /// `sender` is nil if the input had neither an address nor a domain.
    func add(
        _ command: Command, _ sender: String?, to recipients: [String] = [], _ origin: Origin,
        note: String = ""
    ) {
        // A word that begins with `-` would be an option of the command.
        guard let sender, sender.utf8.contains(0x2E),
            !([sender] + recipients).contains(where: { $0.hasPrefix("-") })
        else { return leave(origin, Self.patternReason) }
        var note = (sender.utf8.contains(0x40) ? "" : "; it covers the domain and all subdomains") + note
        if command == .allow {
            note = "; it applies only if SPF or DKIM passes for the domain in From" + note
            steps.append(
                "An allow entry needs an authenticated sender: SPF or DKIM must pass for the domain in From. Check the senders that have neither."
            )
        }
        for recipient in recipients.isEmpty ? [nil] : recipients.map(Optional.some) {
            guard !isFull else { return }
            let reason =
                "became `chappe \(command.rawValue) \(sender)\(recipient.map { " --to \($0)" } ?? "")`"
            let item = report(origin, note.isEmpty ? .taken : .changed, reason + note)
            entries.append(Entry(command: command, subject: sender, recipient: recipient, item: item))
        }
    }

    func add(_ command: Command, host text: String, _ origin: Origin) {
        guard command != .allow else {
            return leave(
                origin,
                "Chappe allows senders, not hosts; if the host forwards mail to you, add it to `filter.forwarders`"
            )
        }
        guard let network = Self.network(text) else {
            return leave(origin, "it is not a network, or covers all addresses")
        }
        let item = report(
            origin, .changed, "became `chappe host block \(network)`, which blocks the client's connections")
        entries.append(Entry(command: .blockHost, subject: network, item: item))
    }

    static func network(_ text: String) -> String? {
        Network(postfix: text).flatMap { $0.prefixLength > 0 ? Networks([$0]).texts.first : nil }
    }

    /// The address or domain of `a@example.org`, `*@example.org` or `*@*.example.org`; the last as `.example.org`.
    static func subject(ofGlob glob: String) -> String? {
        var rest = glob.lowercased().octets
        if rest.skip("*@*.") || rest.skip("*.") { return rest.text.domainName.map { "." + $0 } }
        if rest.skip("*@") { return rest.text.domainName }
        return rest.contains { $0.isOne(of: "*?") } ? nil : rest.text.mailbox
    }

    static func sender(ofGlob glob: String) -> String? {
        subject(ofGlob: glob).map { String($0.trimmingPrefix(".")) }
    }

    func commands() -> [String] {
        func quoted(_ word: String) -> String {
            word.utf8.allSatisfy { $0.isAlphanumeric || $0.isOne(of: "._/@+-:") }
                ? word : "'" + word.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
        }
        let groups = Dictionary(grouping: entries) { "\($0.command.rawValue) \($0.recipient ?? "")" }
        return groups.sorted { $0.key < $1.key }.flatMap { _, group in
            let subjects = group.map(\.subject).withoutRepeats
            let options =
                (group[0].recipient.map { ["--to", $0] } ?? []) + ["--reason", "imported from \(product)"]
            return stride(from: 0, to: subjects.count, by: ImportLimits.commandEntries).map { start in
                let words = subjects[start...].prefix(ImportLimits.commandEntries) + options
                return "chappe \(group[0].command.rawValue) " + words.map(quoted).joined(separator: " ")
            }
        }
    }
}
