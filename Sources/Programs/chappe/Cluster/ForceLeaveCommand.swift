import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues
import Membership
import QueueCopies

/// `chappe force-leave NODE`
struct ForceLeaveCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "force-leave",
        abstract: "Evict a member that has failed permanently. The others deliver their copies of its mail.",
        discussion: """
            All members refuse its key from then on. If it comes back, it delivers no mail. For a member \
            that still runs, use `chappe leave --node NODE`, which keeps its mail.

            The command refuses if the member answered within the last minute. It also refuses if most \
            members do not answer, because then this node is probably the one that is cut off. It needs the \
            operator's key.

            If the member may have worked without contact to the others, the copies of its mail become held mail. \
            A machine that is switched off looks the same as one that is cut off. The command then offers to \
            release the mail. --yes alone does not release it.

            A member whose address refuses connections counts as stopped. If it has run at another address, \
            or behind a firewall that resets connections, some of its mail may arrive twice.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "Name or id prefix of the member.") var member: String
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String
    @Flag(name: [.customShort("y"), .long], help: "Do not ask for confirmation.") var yes = false
    @Flag(name: .long, help: "Evict the member even if it answered recently or most members do not answer.")
    var evenIfAlive = false
    @Flag(
        name: .long, help: "Also deliver the copies that may be out of date. Some mail may then arrive twice."
    )
    var release = false

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let list = try client.quick.get(Routes.members)
        let row = try list.member(member)
        guard !row.isSelf else {
            throw Complaint(
                "\(row.name) is this node: run the command on another member, or run `chappe leave`")
        }
        let reason = try Operator.reason(reason)
        if !evenIfAlive, let doubt = EvictionDoubt.of(row, among: list.members, now: screen.now) {
            throw Complaint(
                Table.harmless(
                    "\(row.name) was not evicted: \(doubt). To evict it anyway, add --even-if-alive"))
        }
        for line in Self.warnings(row) { screen.warn(Table.harmless(line)) }
        for other in list.members where other.detourThrough == row.name {
            screen.warn(
                Table.harmless(
                    "this node reaches \(other.name) through \(row.name), and may lose that contact: first repair the broken link"
                ))
        }
        if keyHolder.facts.replaceable?.contains(row.name) == true {
            screen.warn(
                Table.harmless(
                    "the replacement lines for \(row.name) stay valid; to end them: "
                        + "`chappe join-cmd --name \(row.name) --revoke`"))
        }
        let copies = doubtfulCopies(of: row, client)
        for name in (copies?.unanswered ?? [:]).keys.sorted() where Self.mayHaveMail(row) {
            screen.warn(
                Table.harmless(
                    "\(name) does not answer, and its copies of this mail may become held mail: "
                        + "check `chappe status` there when it is back"))
        }
        var doubtful = warn(of: copies, row, screen)
        if !yes {
            try screen.requireConfirmation(to: "evict \(row.name)")
            // Copies can become doubtful while the question waits.
            if doubtful.isEmpty { doubtful = warn(of: doubtfulCopies(of: row, client), row, screen) }
        }
        let holders = try offerRelease(of: row, at: doubtful, client, screen)
        let answer = try keyHolder.order(
            Order.Subject(.eviction, try row.id.octets), reason: reason, expires: nil)
        // The warning above gave the count. Those messages are not in this node's queue.
        var told = answer
        told.messages = 0
        try screen.answer(
            form, answer, brief: ["\(answer.number)"], page: OrderPage.lines("\(row.name) is evicted", told))
        if !holders.isEmpty { screen.warn(Table.harmless(Self.advice(heldAt: holders))) }
        return OrderPage.outcome(of: answer)
    }

    /// A node of version 0.3.0 cannot tell.
    private func doubtfulCopies(of row: MemberRow, _ client: AdminClient) -> DoubtfulCopies? {
        try? client.get(Routes.doubtfulCopies, query: [("node", row.name)])
    }

    /// Returns the names of the holders.
    private func warn(of copies: DoubtfulCopies?, _ row: MemberRow, _ screen: Screen) -> [String] {
        guard let holders = copies?.holders, !holders.isEmpty else { return [] }
        screen.warn(
            Table.harmless(
                "the copies of \(Wording.count(holders.values.reduce(0, +), "message")) may be out of date: if "
                    + "\(row.name) has run without contact to the others, it may have delivered, held or deleted this mail"
                    + (release ? "" : ". Without a release (--release), it becomes held mail")))
        return holders.keys.sorted()
    }

    /// Returns the holders that will hold the mail.
    private func offerRelease(
        of row: MemberRow, at holders: [String], _ client: AdminClient, _ screen: Screen
    ) throws -> [String] {
        let question = "release this mail, although some of it may arrive twice?"
        guard release || !yes && !holders.isEmpty && screen.confirms(question) else { return holders }
        let released = try client.send(DoubtfulCopies.Release(node: row.name), to: Routes.releaseCopies)
        for name in released.unanswered.keys.sorted() {
            screen.warn(Table.harmless("\(name) has not confirmed the release: check `chappe status` there"))
        }
        return holders.filter { released.unanswered[$0] != nil }
    }

    static func advice(heldAt holders: [String]) -> String {
        "mail is held on \(holders.joined(separator: ", ")): list it there with `chappe queue ls --held-by take-over`, "
            + "and run `chappe queue sort` (runbooks/restore-backup.md); "
            + "`chappe queue release --held-by take-over` sends all of it"
    }

    private static func mayHaveMail(_ row: MemberRow) -> Bool { row.state != .left && row.isWitness != true }

    static func warnings(_ row: MemberRow) -> [String] {
        var lines: [String] = []
        if row.isUp, row.state != .joining {
            lines.append(
                "\(row.name) is up (\(row.letters)): `chappe leave --node \(row.name)` keeps its mail")
        }
        guard mayHaveMail(row) else { return lines }
        if let load = row.load {
            let when = load.ageSeconds.map { "\(Wording.span(seconds: $0)) ago" } ?? "at its last report"
            lines.append(
                "mail on \(row.name) without a second copy will be lost; `chappe lost \(row.name)` lists it. "
                    + "With and without a copy, it had \(Wording.count(load.queuedMessages, "message")) "
                    + "\(when), and may have accepted more since")
            if let count = load.quarantinedMessages {
                lines.append("the same holds for its quarantine: it had \(Wording.count(count, "message"))")
            }
        } else {
            lines.append(
                "how many messages are queued or in quarantine there is not known: those without a second copy will be lost"
            )
        }
        return lines
    }
}
