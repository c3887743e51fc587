import MailValues

/// `smtpd_milters`; see Postfix's MILTER_README.
extension PostfixImport {
    /// `sockaddr_un` has room for this and a NUL.
    private static let socketPathOctetsLongest = 107
    private static let failureActions = [
        "": "tempfail", "tempfail": "tempfail", "accept": "accept", "reject": "reject", "quarantine": "hold",
    ]
    /// The options of one milter. With `milter_` before it, each is a parameter for all milters.
    private static let milterOptions = [
        "default_action", "connect_timeout", "command_timeout", "content_timeout",
    ]

    private var smtpServices: [MasterService] { services.filter { $0.command == "smtpd" } }

    func milters() -> [YAMLEntry] {
        for service in smtpServices where service.overrides["smtpd_milters"] != nil {
            steps.append(
                "The service \(service.name.shown) has its own `smtpd_milters`. Complete `milters`, and set `listeners` of each entry."
            )
        }
        let words = milterWords("smtpd_milters")
        guard !words.isEmpty else { return [] }
        guard words.count <= ImportLimits.milters else {
            leaveMilter("it has more than \(ImportLimits.milters) entries")
            return []
        }
        var names: Set<String> = []
        let entries = words.compactMap { milter($0, names: &names) }
        guard !entries.isEmpty else { return [] }
        for option in Self.milterOptions {
            report(
                ifSet: "milter_" + option, as: .taken, "applied to `milters`; see the lines for smtpd_milters"
            )
        }
        if milterWords("non_smtpd_milters") == words {
            report("non_smtpd_milters", .taken, "`milters` also get the mail of local programs")
        }
        return entries
    }

    private func milterWords(_ name: String) -> [String] {
        Array(parameters.words(name).prefix { !$0.hasPrefix("#") }).withoutRepeats
    }

    private func leaveMilter(_ cause: String) {
        report("smtpd_milters", .notTaken, cause)
        steps.append("Complete `milters` as runbooks/neighbours.md describes. In `smtpd_milters`, \(cause).")
    }

    /// `word` is an address, or `{ address, option=value, … }`.
    private func milter(_ word: String, names: inout Set<String>) -> YAMLEntry? {
        let parts = word.withoutBraces.words()
        guard let (name, address) = parts.first.flatMap(peerAddress) else {
            leaveMilter(
                "\(word.shown) is not `inet:host:port`, or `unix:` with a path of at most \(Self.socketPathOctetsLongest) bytes"
            )
            return nil
        }
        var options = Dictionary(
            uniqueKeysWithValues: Self.milterOptions.map { ($0, parameters["milter_" + $0]) })
        var differences: [String] = []
        for part in parts.dropFirst() {
            if let (key, value) = part.withoutBraces.cut(at: "="), options[key.trimmed] != nil {
                options[key.trimmed] = value.trimmed
            } else {
                differences.append("\(part.shown) is left out")
            }
        }
        let action = Self.failureActions[options["default_action", default: ""].lowercased()]
        if action == nil { differences.append("its default action is unknown") }
        var settings = [YAMLEntry("address", address), YAMLEntry("on-failure", action ?? "tempfail")]
        settings += Self.timeouts(options, differences: &differences)
        let entry = YAMLEntry(name.freeName(in: &names), settings)
        report(
            "smtpd_milters", differences.isEmpty ? .taken : .changed,
            (["milters.\(entry.key): \(entry.summary)"] + differences.prefix(10)).joined(separator: "; "))
        if address.hasPrefix("/") {
            steps.append("Check that the user `chappe` can connect to the milter's socket \(address.shown).")
        }
        return entry
    }

    /// Chappe has one limit for connecting and for commands, so the longer one counts.
    private static func timeouts(_ options: [String: String], differences: inout [String]) -> [YAMLEntry] {
        let limits = [
            (key: "timeout", options: ["connect_timeout", "command_timeout"], standard: 30, longest: 120),
            (key: "message-timeout", options: ["content_timeout"], standard: 300, longest: 480),
        ]
        return limits.compactMap { limit in
            let texts = limit.options.map { options[$0, default: ""] }
            guard texts.contains(where: { !$0.isEmpty }) else { return nil }
            let wanted = texts.map { $0.isEmpty ? limit.standard : seconds($0) }
            let allowed = min(max(wanted.compactMap { $0 }.max() ?? limit.standard, 1), limit.longest)
            if wanted.contains(where: { $0 != allowed }) {
                differences.append("`\(limit.key)` differs from \(limit.options.joined(separator: " or "))")
            }
            return YAMLEntry(limit.key, String(seconds: allowed))
        }
    }

    /// Reads `inet:host:port` or `unix:path`.
    func peerAddress(_ text: String) -> (name: String, address: String)? {
        guard let (kind, rest) = text.cut(at: ":"), !rest.isEmpty else { return nil }
        if kind == "inet" {
            let (host, number) = rest.hostAndPort
            let address = IPAddress(host).map { $0.isV4 ? "\($0)" : "[\($0)]" } ?? host.domainName
            guard let address, let port = number?.port else { return nil }
            return ("milter-\(port)", "\(address):\(port)")
        }
        let folder = rest.hasPrefix("/") && !isChrooted ? "" : parameters["queue_directory"]
        let path = "/" + "\(folder)/\(rest)".split(separator: "/").joined(separator: "/")
        guard kind == "unix" || kind == "local", path.isPlainText,
            path.utf8.count <= Self.socketPathOctetsLongest
        else { return nil }
        return (String(path.fileName.prefix { $0 != "." }), path)
    }

    /// In a chroot, an absolute path also begins at the queue directory. It was the default before compatibility level 1.
    private var isChrooted: Bool {
        let chroot = smtpServices.first { $0.overrides["smtpd_milters"] == nil }?.chroot
        return chroot == "y" || chroot == "-" && parameters["compatibility_level"].hasPrefix("0")
    }
}
