extension PostfixImport {
    /// The names of the shipped lists by their zones, and by the zones that they contain.
    package static let shippedLists = [
        "zen.spamhaus.org": "zen", "sbl.spamhaus.org": "zen", "xbl.spamhaus.org": "zen",
        "pbl.spamhaus.org": "zen",
        "sbl-xbl.spamhaus.org": "zen", "cbl.abuseat.org": "zen", "dbl.spamhaus.org": "dbl",
        "multi.surbl.org": "surbl",
        "multi.uribl.com": "uribl", "rep.mailspike.net": "mailspike", "psbl.surriel.com": "psbl",
        "fresh15.spameatingmonkey.net": "sem-fresh", "bl.spamcop.net": "spamcop", "list.dnswl.org": "dnswl",
        "b.barracudacentral.org": "barracuda", "bl.score.senderscore.com": "validity",
        "bl.blocklist.de": "blocklist-de",
    ]
    /// The zones that the configuration refuses.
    package static let unusableZones = [
        "sorbs.net", "dnsbl.manitu.net", "inps.de", "unsubscore.com", "njabl.org", "ahbl.org", "ordb.org",
        "dsbl.org",
        "rfc-ignorant.org", "dnsbl-2.uceprotect.net", "dnsbl-3.uceprotect.net",
    ]
    /// A first label of this length is taken for an access key.
    private static let keyLengthLeast = 12

    static func isBlockList(_ restriction: String) -> Bool {
        ["reject_rbl", "reject_rhsbl_", "permit_dnswl_client"].contains(where: restriction.hasPrefix)
    }

    /// Turns the filter on if Postfix used DNS lists.
    func filter() -> [YAMLEntry] {
        var uses: [(parameter: String, site: String, hasDomains: Bool, allows: Bool)] = []
        for (name, restrictions) in Restrictions(self).lists {
            uses += restrictions.filter { Self.isBlockList($0.name) }.map {
                (name, $0.argument, $0.name.contains("rhs"), $0.name.hasPrefix("permit"))
            }
        }
        uses += parameters.words("postscreen_dnsbl_sites").map {
            ("postscreen_dnsbl_sites", $0, false, $0.contains("*-"))
        }
        var lists: [String: YAMLEntry] = [:]
        var names = Set(Self.shippedLists.values).union(["ebl"])
        for use in uses {
            guard let zone = String(use.site.prefix { $0 != "=" && $0 != "*" }).domainName else {
                report(use.parameter, .notTaken, "the zone of a DNS list is not a domain name")
                continue
            }
            if let name = Self.shippedLists[zone] {
                lists[name] = YAMLEntry(name, "on")
                report(
                    use.parameter, .changed,
                    "\(zone) became the list `\(name)`, which changes the score and does not decide by itself"
                )
            } else if let cause = Self.obstacle(
                toZone: zone, allows: use.allows, hasCodes: use.site.contains("="))
            {
                report(use.parameter, .notTaken, cause)
            } else {
                let settings = [
                    YAMLEntry("zone", zone), YAMLEntry("type", use.hasDomains ? "domains" : "hosts"),
                    YAMLEntry("weight", "3"),
                ]
                let entry = lists[zone] ?? YAMLEntry(zone.freeName(in: &names), settings)
                lists[zone] = entry
                report(
                    use.parameter, .changed,
                    "\(zone) became the list `\(entry.key)`, which adds 3 points and does not refuse by itself"
                )
            }
        }
        guard !lists.isEmpty else { return [] }
        steps.append(
            "The DNS lists need the filter, so it is on: it also tags spam and puts it in quarantine. See runbooks/filter.md."
        )
        return [
            YAMLEntry("mode", "on"),
            YAMLEntry(
                "lists",
                [YAMLEntry("defaults", "false"), YAMLEntry("dns", lists.values.sorted { $0.key < $1.key })]),
        ]
    }

    static func obstacle(toZone zone: String, allows: Bool, hasCodes: Bool) -> String? {
        let (label, rest) = zone.cut(at: ".") ?? (zone, "")
        let looksLikeKey =
            label.count >= 26
            || label.count >= keyLengthLeast && label.contains(where: \.isNumber) && !label.contains("-")
        if looksLikeKey || rest.hasSuffix(".dq.spamhaus.net") || rest.hasSuffix(".abusix.zone") {
            return
                "a zone below \(rest.shown) contains an access key; add the list to `filter.lists.dns` with a `key-file`"
        }
        if unusableZones.contains(where: { ".\(zone)".hasSuffix(".\($0)") }) {
            return "\(zone) was shut down, or lists whole providers"
        }
        if allows { return "\(zone) is an allow list; add it to `filter.lists.dns` with a negative weight" }
        return hasCodes
            ? "only some answers of \(zone) count; add it to `filter.lists.dns` with these `codes`" : nil
    }
}
