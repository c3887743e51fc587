/// Applies recipient access tables and address verification to the recipients of the server's own domains.
struct DomainRecipients {
    private let services: [RecipientAccess]
    /// The restricted keys by their domain and by its parent patterns. Those for all domains have the key "".
    private var keys: [String: [String]] = [:]
    private var leftOut: [String] = []
    private var exposed: [String] = []

    init(_ services: [RecipientAccess]) {
        self.services = services
        for key in services.flatMap(\.restrictedKeys).withoutRepeats where !key.isEmpty {
            let domain = key.cut(at: "@")?.tail ?? key
            for pattern in [domain] + domain.parentPatterns { keys[pattern, default: []].append(key) }
        }
    }

    /// Why `recipients: any` would accept much more mail than Postfix did.
    func obstacleToAny(at pattern: String) -> String? {
        has(.restricted, "", pattern) ? "`check_recipient_access` restricts who may send to them" : nil
    }

    func isVerified(at pattern: String) -> Bool { has(.verified, "", pattern) }

    /// The names that every client could send to.
    mutating func unrestricted(_ names: [String], at domain: String) -> [String] {
        let restricted = Set(names.filter { isRestricted($0, domain) })
        leftOut += restricted.sorted().map { "\($0)@\(domain)" }
        return names.filter { !restricted.contains($0) }
    }

    /// Records the restricted addresses of a domain with `recipients: any`, which has no exceptions.
    mutating func acceptAny(at pattern: String) {
        for key in (keys[pattern] ?? []) + (keys[""] ?? []) {
            let (name, domain) = key.cut(at: "@") ?? ("", key)
            if isRestricted(name, domain.isEmpty ? pattern : domain) { exposed.append(key) }
        }
    }

    var steps: [String] {
        var steps = services.flatMap(\.obstacles).map {
            "Every client can send to the addresses that a table of `check_recipient_access` restricted: \($0). "
                + "Leave them out of `relay.domains`."
        }
        if !leftOut.isEmpty {
            steps.append(
                "`check_recipient_access` restricted who may send to \(leftOut.shown), so the node refuses their mail, "
                    + "also from `relay.networks`. If you add one to `relay.domains`, every client can send to it."
            )
        }
        if !exposed.isEmpty {
            steps.append(
                "Every client can send to \(exposed.withoutRepeats.shown), which `check_recipient_access` restricted. "
                    + "Give their domain a list of `recipients` without them.")
        }
        return steps
    }

    /// Chappe always accepts mail for postmaster and abuse.
    func isRestricted(_ name: String, _ domain: String) -> Bool {
        !PostfixImport.roles.contains(name) && has(.restricted, name, domain)
    }

    private func has(_ decision: RecipientAccess.Decision, _ name: String, _ domain: String) -> Bool {
        services.contains { $0.decision(for: name, at: domain) == decision }
    }
}
