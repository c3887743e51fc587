extension PostfixRoutes {
    private static let levels = [
        "none": "none", "may": "may", "dane": "may", "encrypt": "require", "verify": "verify",
        "secure": "verify",
    ]

    private var generalLevel: String {
        let level = source.parameters["smtp_tls_security_level"].words().first?.lowercased()
        return level ?? (source.parameters.isOn("smtp_enforce_tls") ? "verify" : "may")
    }

    /// A level that Chappe lacks becomes the strictest one.
    private static func mode(of level: String) -> (mode: String, difference: String?) {
        levels[level].map { ($0, nil) } ?? ("verify", "the TLS level \(level.shown) became `verify`")
    }

    func tlsSettings(for host: Host, differences: inout [String]) -> [YAMLEntry] {
        let keys = [host.written] + (host.written.hasPrefix("[") ? [] : host.name.parentPatterns)
        let policy = source.entry(in: "smtp_tls_policy_maps", for: keys)
        let (mode, difference) = Self.mode(of: policy?.value.words().first?.lowercased() ?? generalLevel)
        differences += difference.map { [$0] } ?? []
        let isImplicit = source.parameters.isOn("smtp_tls_wrappermode") && mode != "none"
        return (mode == "may" ? [] : [YAMLEntry("tls", mode)])
            + (isImplicit ? [YAMLEntry("implicit-tls", "true")] : [])
    }

    /// The section `delivery.tls`.
    func tlsForMX() -> YAMLEntry {
        let (general, difference) = Self.mode(of: generalLevel)
        source.report(
            ifSet: "smtp_tls_security_level", "smtp_use_tls", "smtp_enforce_tls",
            as: difference == nil ? .taken : .changed,
            difference ?? "`\(general)` in delivery.tls and in the routes")
        source.report(ifSet: "smtp_tls_wrappermode", as: .taken, "`implicit-tls` of the routes to smarthosts")
        var entries = general == "may" ? [] : [YAMLEntry("default", general)]
        var keys: Set = ["default"]
        for policy in policies.entries {
            let words = policy.value.words()
            var (mode, difference) = Self.mode(of: words.first?.lowercased() ?? "")
            if words.count > 1 { difference = difference ?? "its attributes are left out" }
            var reason = "`\(mode)` for routes to \(policy.key.shown), if there are any"
            if let pattern = policy.key.domainPattern, keys.insert(pattern).inserted {
                entries.append(YAMLEntry(pattern, mode))
                reason = "delivery.tls: \(mode) for \(pattern)"
            } else if policy.key.isEmpty {
                entries = entries.filter { $0.key != "default" } + [YAMLEntry("default", mode)]
                reason = "delivery.tls.default: \(mode)"
            }
            source.items.append(
                ImportItem(
                    policy.place, "smtp_tls_policy_maps", difference == nil ? .taken : .changed,
                    reason + (difference.map { "; \($0)" } ?? "")))
        }
        if let obstacle = policies.obstacle {
            source.report("smtp_tls_policy_maps", .notTaken, obstacle.description)
            source.steps.append("Add the entries of `smtp_tls_policy_maps` to `delivery.tls`: \(obstacle).")
        } else {
            source.report(ifSet: "smtp_tls_policy_maps", as: .taken, "see the lines for its entries")
        }
        return YAMLEntry("tls", entries)
    }

    // MARK: Logins

    /// Postfix looks up the sender first if it is told to, then the host name, and then the next hop as it is written.
    func password(for host: Host) -> PostfixTable.Entry? {
        let name = "smtp_sasl_password_maps"
        let isBySender = source.parameters.isOn(Self.senderLogins) && sender != "<>"
        return (isBySender ? entryOfSender(in: name) : nil)
            ?? source.entry(in: name, for: [host.name, host.written])
    }

    /// The `credentials` line of a route. It is a comment if the password is in no file of Chappe's.
    mutating func login(for host: Host) -> YAMLEntry? {
        guard let entry = password(for: host) else {
            source.steps.append(
                "The import found no login for some smarthosts. If one needs it, add it to `credentials`.")
            return nil
        }
        if let known = logins[Self.identity(of: entry)] { return known }
        let name = host.name.freeName(in: &credentialNames)
        let (user, password) = entry.value.cut(at: ":") ?? ("", "")
        // Some providers use one token as both name and password.
        let showsUser =
            !password.isEmpty && !user.isEmpty && user.isPlainText && !user.utf8.contains(password.utf8)
        var (path, isStored) = ("secrets/\(name)", false)
        do throws(Obstacle) {
            guard showsUser else {
                throw Obstacle(
                    "its entry is not a plain `user:password`, or the user name contains the password")
            }
            (path, isStored) = (try source.machine.storePassword(name, password), true)
            source.items.append(
                ImportItem(
                    entry.place, "smtp_sasl_password_maps", .taken,
                    "credentials: \(name); the password is in \(path)"))
        } catch {
            source.items.append(
                ImportItem(
                    entry.place, "smtp_sasl_password_maps", .notTaken,
                    "the login for \(host.text) is in a comment: \(error)"))
            source.steps.append(
                "The node does not log in to \(host.text) until you complete `credentials` and its route: \(error)."
            )
        }
        let section = YAMLEntry(
            name, [YAMLEntry("user", showsUser ? user : "NAME"), YAMLEntry("password-file", path)])
        let line = isStored ? YAMLEntry("credentials", name) : YAMLEntry("credentials", name).inactive
        credentials.append(isStored ? section : section.inactive)
        logins[Self.identity(of: entry)] = line
        return line
    }

    private static func identity(of entry: PostfixTable.Entry) -> String { "\(entry.place) \(entry.key)" }

    func reportLogins() {
        let name = "smtp_sasl_password_maps"
        // Not even the key is shown, because a damaged line can begin with the password.
        for entry in passwords.entries where logins[Self.identity(of: entry)] == nil {
            source.items.append(ImportItem(entry.place, name, .notTaken, "no route logs in with this entry"))
        }
        if let obstacle = passwords.obstacle { source.report(name, .notTaken, obstacle.description) }
        let isUsed = credentials.contains(where: \.isActive)
        source.report(
            ifSet: name, "smtp_sasl_auth_enable", as: isUsed ? .taken : .notTaken,
            isUsed ? "`credentials`" : "no login is taken over")
    }
}
