import MailValues

/// Imports pmg.conf, the output of `pmgdb dump` and the SpamAssassin files of a Proxmox Mail Gateway.
package struct PMGImport {
    let draft = FilterDraft("Proxmox Mail Gateway")

    /// The first line that is not a comment shows which kind a file is.
    package static func result(of files: [SourceFile]) throws(ImportError) -> ImportResult {
        try RspamdImport.checkCount(files.map(\.path))
        let run = PMGImport()
        var spamAssassin = SpamAssassinImport(run.draft, isGateway: true)
        var rules: [PMGRule] = []
        var scanners = ["admin.clamav": true]
        for file in files {
            let lines =
                try file.text().lines.lazy.map { (text: $0.text.trimmed, place: file.place($0.number)) }
                .filter { !$0.text.isEmpty && !$0.text.hasPrefix("#") }.prefix(
                    ImportLimits.filterSettings + 1
                ).map { $0 } as [Line]
            guard lines.count <= ImportLimits.filterSettings else {
                throw ImportError(
                    file.place(nil), "it has more than \(ImportLimits.filterSettings) settings; shorten it")
            }
            let first = lines.first?.text ?? ""
            if first.hasPrefix("section:") {
                run.settings(lines, scanners: &scanners)
            } else if first.hasPrefix("RULE ") || first.hasPrefix("Found RULE ") {
                rules += PMGRule.all(in: lines)
            } else if file.path.hasSuffix(".cf") || lines.isEmpty {
                try spamAssassin.read(file)
            } else {
                throw ImportError(
                    file.place(nil),
                    "it is not pmg.conf, a .cf file or the output of `pmgdb dump`; leave it out")
            }
        }
        spamAssassin.finish()
        run.convert(rules)
        run.draft.steps.append(
            rules.isEmpty
                ? "Thresholds and lists are in the rule database. Save the output of `pmgdb dump`, and add that file."
                : "The users' own lists and the mail proxy's welcomelist are not in the dump. Add them with `chappe allow add` and `chappe block add`."
        )
        if !files.contains(where: { $0.path.hasSuffix(".cf") }) {
            run.draft.steps.append(
                "Own scores are in custom.cf and pmg-scores.cf. If the gateway has them, add its directory /etc/mail/spamassassin."
            )
        }
        if scanners["admin.clamav"] == true {
            run.draft.steps.append(
                "The gateway scans with ClamAV, but this result has no virus scanner. Install clamav-daemon, and add `clamav: {servers: [/run/clamav/clamd.ctl]}` to `filter.viruses.engines`."
            )
        }
        if scanners["admin.avast"] == true || scanners["admin.custom_check"] == true {
            run.draft.steps.append(
                "Chappe cannot call Avast or a check script. Use clamd, an ICAP server or a milter instead.")
        }
        return try run.draft.result(symbols: KnownSymbols.spamAssassin)
    }

    typealias Line = (text: String, place: Place)

    private func settings(_ lines: [Line], scanners: inout [String: Bool]) {
        var section = ""
        var withoutLists: FilterDraft.Origin?
        for (text, place) in lines {
            if text.hasPrefix("section:") {
                section = String(text.dropFirst("section:".count)).trimmed
                continue
            }
            var rest = text.octets
            let origin = FilterDraft.Origin(place, "\(section.prefix(50)).\(rest.take { !$0.isBlank }.text)")
            let value = rest.trimmed.text
            switch origin.name {
            case "mail.dnsbl_sites" where !value.isEmpty: dnsLists(rest, origin)
            case "spam.rbl_checks" where value == "0": withoutLists = origin
            case "spam.rbl_checks" where value == "1":
                draft.report(origin, .taken, "DNS lists are on by default")
            case "admin.clamav", "admin.avast", "admin.custom_check":
                scanners[origin.name] = value.flag ?? true
                draft.leave(origin, "scanners are not imported; see runbooks/filter-viruses.md")
            case _ where section == "clamav": draft.leave(origin, "set ClamAV's own options in clamd.conf")
            case "spam.use_bayes": draft.leave(origin, FilterDraft.bayesReason)
            case "spam.clamav_heuristic_score":
                guard let points = value.points else {
                    draft.leave(origin, FilterDraft.numberReason)
                    continue
                }
                draft.set(["findings", "virus.heuristic"], draft.text(ofPoints: points), origin, .taken)
            case "spamquar.lifetime":
                if let days = value.number, (1...365).contains(days) {
                    draft.set(["quarantine", "retention"], "\(days)d", origin, .taken)
                } else {
                    draft.leave(origin, "its value is not a number in the range that Chappe accepts")
                }
            case "mail.greylist", "mail.greylist6":
                draft.leave(origin, "Chappe greylists by score; see `filter.thresholds.incoming.greylist`")
            default:
                let hint =
                    section == "mail" ? "; `chappe import postfix` reads the settings of the mail proxy" : ""
                draft.leave(origin, FilterDraft.unknownReason + hint)
            }
        }
        if let withoutLists { draft.turnOff(SpamAssassinImport.hostLists, withoutLists) }
    }

    /// Sites as in postscreen: `zone=answers*weight`. They get the same 3 points as in the import of Postfix.
    private func dnsLists(_ value: ArraySlice<UInt8>, _ origin: FilterDraft.Origin) {
        var depth = 0
        let sites = value.split { octet in
            if octet == 0x5B { depth += 1 } else if octet == 0x5D { depth -= 1 }
            return depth == 0 && (octet.isBlank || octet.isOne(of: ",;"))
        }
        for site in sites where !draft.isFull {
            let weight = site.text.cut(at: "*")?.tail.points ?? 1
            draft.dnsList(
                site.prefix { !$0.isOne(of: "=*") }.text, hasDomains: false, hasCodes: site.contains(0x3D),
                points: weight > 0 ? 3 : weight, origin)
        }
    }
}
