import MailValues

/// The policy services and the Dovecot that Postfix's SMTP services ask.
struct ListenerPeers {
    private unowned let source: PostfixImport
    private var policies: [(settings: [YAMLEntry], listeners: [String])] = []
    private var dovecot: String?
    private var checksSenders = false
    private var restrictsLogins = false

    init(_ source: PostfixImport) { self.source = source }

    var settings: [YAMLEntry] {
        let services = zip(1..., policies).map {
            YAMLEntry(
                "policy-\($0)", $1.settings + [YAMLEntry("listeners", list: $1.listeners.withoutRepeats)])
        }
        let logins = dovecot.map {
            [YAMLEntry("dovecot", [YAMLEntry("socket", $0)])]
                + (checksSenders ? [] : [YAMLEntry("senders", list: ["*"])])
        }
        let section = YAMLEntry("authentication", logins ?? [])
        return [restrictsLogins ? section.inactive : section, YAMLEntry("policy-services", services)]
    }

    /// The parameters must be read as this listener's service sees them.
    mutating func add(listener: String, isForSubmission: Bool) {
        let lists = Restrictions(source).lists
        for (parameter, restrictions) in lists {
            var directions = ["incoming", "submission", "outgoing"]
            for restriction in restrictions.prefix(while: { !["permit", "reject"].contains($0.name) }) {
                switch restriction.name {
                case "permit_mynetworks": directions.removeAll { $0 == "outgoing" }
                case "permit_sasl_authenticated": directions.removeAll { $0 == "submission" }
                case "check_policy_service": addPolicy(restriction.argument, parameter, directions, listener)
                default: break
                }
            }
        }
        guard source.parameters.isOn("smtpd_sasl_auth_enable") else { return }
        if lists.contains(where: { $1.contains { $0.name.hasSuffix("_login_mismatch") } }) {
            checksSenders = true
        }
        addLogins()
        // Port 25 often refuses the users that another port lets relay.
        let limits = ["check_sasl_access"] + (isForSubmission ? Restrictions.refusingRelay : [])
        guard dovecot != nil, !restrictsLogins,
            let name = lists.flatMap({ Self.appliedToLogins($1) }).first(where: limits.contains)
        else { return }
        restrictsLogins = true
        source.steps.append(
            "`authentication` is in a comment, because `\(name)` refused mail also after a login. "
                + "If you turn it on, every user of Dovecot may relay; `chappe block` stops single accounts.")
    }

    private static func appliedToLogins(_ list: [Restrictions.Restriction]) -> ArraySlice<String> {
        list.map(\.name).prefix { !["permit", "permit_sasl_authenticated"].contains($0) }
    }

    /// Nil for a socket in Postfix's private folder, because Postfix itself starts that service.
    static func policyAddress(_ argument: String, source: PostfixImport) -> String? {
        guard let word = argument.withoutBraces.words().first, !word.contains(":private/") else { return nil }
        return source.peerAddress(word)?.address
    }

    private mutating func addPolicy(
        _ argument: String, _ parameter: String, _ directions: [String], _ listener: String
    ) {
        guard let address = Self.policyAddress(argument, source: source) else {
            return source.leaveOut(
                parameter,
                "the policy service \(argument.shown) must run without Postfix and be in `policy-services`")
        }
        let options = argument.withoutBraces.words().compactMap { $0.withoutBraces.cut(at: "=") }
        func option(_ name: String) -> String {
            source.report(ifSet: "smtpd_policy_service_" + name, as: .taken, "applied to `policy-services`")
            return options.last { $0.head.trimmed == name }?.tail.trimmed
                ?? source.parameters["smtpd_policy_service_" + name]
        }
        // Postfix evaluates the earlier lists at RCPT too.
        let stages = ["smtpd_data_restrictions": "data", "smtpd_end_of_data_restrictions": "end-of-message"]
        let failsOpen = ["dunno", "ok", "permit"].contains(option("default_action").lowercased())
        let settings = [
            YAMLEntry("address", address), YAMLEntry("stages", list: [stages[parameter] ?? "rcpt"]),
            YAMLEntry("directions", list: directions),
            YAMLEntry("on-failure", failsOpen ? "accept" : "tempfail"),
        ]
        if let index = policies.firstIndex(where: { $0.settings == settings }) {
            policies[index].listeners.append(listener)
        } else {
            policies.append((settings, [listener]))
        }
    }

    private mutating func addLogins() {
        guard source.parameters["smtpd_sasl_type"] == "dovecot" else {
            return source.steps.append(
                "Logins are not imported. Set `authentication.accounts`, and create each one with `chappe account add`."
            )
        }
        let path = source.parameters["smtpd_sasl_path"]
        let address = path.hasPrefix("inet:") ? source.peerAddress(path)?.address : nil
        if let address, IPAddress(address.hostAndPort.host) != nil {
            dovecot = address
        } else {
            // Only Postfix's user can open Postfix's socket.
            dovecot = "/run/dovecot/auth-chappe"
            source.steps.append("Add the socket `auth-chappe` to Dovecot, as runbooks/logins.md describes.")
        }
        source.report(
            ifSet: "smtpd_sasl_type", "smtpd_sasl_path", "smtpd_sasl_auth_enable", as: .taken,
            "authentication.dovecot")
    }
}
