import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues
import Membership

/// `chappe force-leave NODE`: the operator's word that a member is gone for good.
struct ForceLeaveCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "force-leave",
        abstract: "Evict a member that is gone for good. Its queue is lost with it.",
        discussion: """
            All members refuse its key from then on. If it comes back, it is told so and delivers nothing. A member that \
            still runs should leave instead: `chappe leave --node NODE` keeps its mail. A member that answered within the last \
            minute is evicted only with --even-if-alive; so is any member if this node gets no answer from most of them, \
            because then this node is probably the one that is cut off. Needs the operator's key.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var key: OperatorKeyOptions

    @Argument(help: "Its name, or the beginning of its id.") var member: String
    @Option(name: .long, help: "Why: goes into the record.") var reason: String
    @Flag(name: [.customShort("y"), .long], help: "Do not ask.") var yes = false
    @Flag(name: .long, help: "Evict it although it, or this node's view of the cluster, may be all right.")
    var evenIfAlive = false

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let keyHolder = try Operator(key, client, now: screen.now)
        let list: MemberList = try client.quick.get("cluster/members")
        let row = try list.member(member)
        guard !row.isSelf else {
            throw Complaint("\(row.name) is the node that you ask: ask another, or say `chappe leave`")
        }
        let reason = try Operator.reason(reason)
        if !evenIfAlive, let doubt = EvictionDoubt.of(row, among: list.members, now: screen.now) {
            throw Complaint(
                Table.harmless(
                    "\(row.name) was not evicted: \(doubt). To evict it all the same, add --even-if-alive"))
        }
        for line in Self.warnings(row) { screen.warn(Table.harmless(line)) }
        if !yes {
            guard screen.isInteractive else {
                throw Complaint("will not evict \(row.name) unasked: add --yes")
            }
            guard screen.confirms("evict \(row.name)?") else { throw Complaint("nothing was changed") }
        }
        let answer = try keyHolder.order(
            Order.Subject(.eviction, try row.id.octets), reason: reason, expires: nil)
        // What is lost with it was said before; none of it lies in this node's queue.
        var told = answer
        told.messages = 0
        try screen.answer(
            form, answer, brief: ["\(answer.number)"], page: OrderPage.lines("\(row.name) is evicted", told))
        return OrderPage.outcome(of: answer)
    }

    static func warnings(_ row: MemberRow) -> [String] {
        var lines: [String] = []
        if row.isUp {
            lines.append(
                "\(row.name) is up (\(row.letters)): `chappe leave --node \(row.name)` keeps its mail")
        }
        if row.state == .left { return lines }
        if let load = row.load {
            lines.append(
                "\(Wording.count(load.queuedMessages, "message")) queued there by its last word are gone with it"
            )
        } else {
            lines.append("how many messages are queued there is not known: they are gone with it")
        }
        return lines
    }
}
