import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues
import Membership

/// Directs a command at another member, through a signed order.
struct OtherMemberOptions: ParsableArguments {
    @Option(
        name: .customLong("node"),
        help: "Act on this member (name or id prefix) instead of the local node. Needs the operator's key.")
    var member: String?

    @OptionGroup var key: OperatorKeyOptions

    /// Warns if the mail of a pool needs the member that the command acts on.
    func warnOfSolePools(_ consequence: String, _ client: AdminClient, on screen: Screen) {
        guard let list = try? client.get(Routes.members),
            let row = try? member.map(list.member) ?? list.members.first(where: \.isSelf),
            let pools = row.solePools
        else { return }
        let text = MemberRow.text(ofSolePools: pools, at: row.name)
        screen.warn(Table.harmless("chappe: warning: \(text); unless an address floats, \(consequence)"))
    }

    /// Sends the order, and returns the member and whether it received the order. Nil without --node.
    func give(
        _ kind: OrderKind, _ does: String, isLifted: Bool = false, reason: String, _ client: AdminClient,
        _ form: OutputOptions, on screen: Screen
    ) throws -> (member: MemberRow, outcome: Outcome)? {
        guard let member else { return nil }
        let keyHolder = try Operator(key, client, now: screen.now)
        let row = try client.get(Routes.members).member(member)
        let answer = try keyHolder.order(
            Order.Subject(kind, try row.id.octets), isLifted: isLifted, reason: reason, expires: nil)
        try OrderPage.tell("\(row.name) \(does)", answer, form, on: screen)
        return (row, answer.notReached.contains(row.name) ? .partial : .ok)
    }
}
