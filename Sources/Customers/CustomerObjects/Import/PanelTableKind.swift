import RoutingPolicy

/// The tables of PostfixAdmin, ISPConfig and mailcow, in the order in which they are read.
enum PanelTableKind: String, CaseIterable {
    case domains
    case aliasDomains = "alias domains"
    case mailboxes, aliases

    static let sourceTitles = ["address", "source", "alias"]
    static let targetTitles = ["goto", "destination", "target", "targets"]
    static let activeTitles = ["active", "enabled"]
    /// Their meaning is not known, and to ignore them could enable what is switched off.
    static let doubtfulTitles: Set = [
        "status", "state", "disabled", "inactive", "isactive", "suspended", "deleted", "aktiv",
    ]
    /// The panels' tables of administrators, mailing lists, temporary aliases and transports look like ours.
    private static let foreignTitles: Set = [
        "superadmin", "listname", "validity", "transportid", "nexthop", "hostname",
    ]

    init?(titles: Set<String>) {
        func has(_ some: [String]) -> Bool { !titles.isDisjoint(with: some) }
        guard titles.isDisjoint(with: Self.foreignTitles) else { return nil }
        if titles.isSuperset(of: ["aliasdomain", "targetdomain"]) {
            self = .aliasDomains
        } else if has(Self.sourceTitles), has(Self.targetTitles) {
            self = .aliases
        } else if has(PanelTable.addressTitles) {
            guard
                has(["password", "localpart", "maildir"])
                    || titles.isSubset(of: Self.mailboxes.titles + ["name", ""])
            else { return nil }
            self = .mailboxes
        } else if has(["domain"]),
            !has(Self.sourceTitles + Self.targetTitles + ["password", "user", "login"])
        {
            self = .domains
        } else {
            return nil
        }
    }

    /// The columns that are read.
    var titles: [String] {
        let own: [String] =
            switch self {
            case .domains:
                [
                    "domain", "tenant", "route", "transport", "backupmx", "relayallrecipients",
                    "relayunknownonly", "localdelivery",
                ]
            case .aliasDomains: ["aliasdomain", "targetdomain"]
            case .mailboxes:
                PanelTable.addressTitles + [
                    "domain", "password", "login", "postfix", "smtpactive", "disablesmtp", "attributes",
                    "authsource", "kind",
                ]
            case .aliases: Self.sourceTitles + Self.targetTitles + ["internal"]
            }
        return own + Self.activeTitles
    }
}
