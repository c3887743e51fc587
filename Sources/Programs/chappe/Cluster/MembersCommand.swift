import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe members`: a line for each node.
struct MembersCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the nodes of the cluster.",
        discussion: """
            ST is two letters: U up or D down; then N normal, J no contact yet, L leaving, D draining, S \
            store failing, Q quarantined (wrong key, restored store, or evicted). NOTE gives the state in \
            words. CFG is equal on members with the same configuration. QUEUE counts queued messages, IN/MIN \
            messages accepted per minute.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Flag(
        name: [.customShort("w"), .long],
        help: "Refresh every second. If the output is not a terminal, print a line for each change.")
    var watch = false

    private static let pause: Duration = .seconds(1)

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        guard watch else {
            try tell(client.quick.get(Routes.members), on: screen)
            return .ok
        }
        if screen.isTerminal && form.isTable { return redraw(client, on: screen) }
        return try follow(client, on: screen)
    }

    private func tell(_ list: MemberList, on screen: Screen) throws {
        try screen.answer(
            form, list, rows: list.members, brief: list.members.map(\.name),
            page: form.lines(MembersPage.table(list, wide: form.output == .wide)))
    }

    /// Keeps running while the node does not answer.
    private func redraw(_ client: AdminClient, on screen: Screen) -> Outcome {
        repeat {  // ends when the user interrupts it
            var lines: [String]
            do throws(AdminClient.Failure) {
                lines = form.lines(
                    MembersPage.table(try client.get(Routes.members), wide: form.output == .wide))
            } catch {
                lines = ["chappe: \(Complaint(error).message)"]
            }
            let text = lines.map { "\($0)\u{1B}[K\n" }.joined()
            screen.put(Array("\u{1B}[H\(text)\u{1B}[J".utf8))
        } while screen.pause(Self.pause) != nil
        return .ok
    }

    private struct Change: Encodable {
        var schema = AdminAPI.schema
        var at: Moment
        var member: MemberRow
    }

    private func follow(_ client: AdminClient, on screen: Screen) throws -> Outcome {
        var known: [String: String] = [:]
        var now: Timestamp? = screen.now
        while let time = now {
            let list = try client.get(Routes.members)
            for row in list.members {
                let words = row.note.isEmpty ? row.letters : "\(row.letters)  \(row.note)"
                guard known.updateValue(words, forKey: row.node) != words else { continue }
                if form.isTable {
                    screen.say(Table.harmless("\(Moment(time))  \(row.name)  \(words)"))
                } else {
                    try screen.sayJSONLine(Change(at: Moment(time), member: row))
                }
            }
            for gone in Set(known.keys).subtracting(list.members.map(\.node)).sorted() {
                known[gone] = nil
                if form.isTable { screen.say(Table.harmless("\(Moment(time))  \(gone.prefix(16))  gone")) }
            }
            now = screen.pause(Self.pause)
        }
        return .ok
    }
}
