import MailValues

/// An envelope sender that a server behind the node has made up. Bounces come back to it.
enum SenderTag {
    /// Bounce address tag validation (BATV), with the user's own address.
    case signed(Mailbox)
    /// SRS: the address names somebody in another domain.
    case forwarded

    init?(_ mailbox: Mailbox) {
        let local = mailbox.folded.localPart
        let fields = local.split(separator: "=", maxSplits: 2)
        guard fields.count == 3 else { return nil }
        if ["prvs", "msprvs1", "btv1"].contains(fields[0]) {
            self = .signed(
                Mailbox(unquotedLocalPart: String(fields[2].drop { $0 == "=" }), domain: mailbox.domain))
        } else if ["srs0", "srs1"].contains(fields[0].prefix { $0 != "+" && $0 != "-" })
            || fields[0] == "bounces+srs"
        {
            self = .forwarded
        } else {
            return nil
        }
    }
}
