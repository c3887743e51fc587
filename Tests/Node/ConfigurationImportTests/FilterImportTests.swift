import Testing

@testable import ConfigurationImport

/// All that a test may look for: the active settings, the commands and the report.
private func everything(_ result: ImportResult) -> String {
    ([result.active] + result.commands + [result.report]).joined(separator: "\n")
}

/// `files` are below /copy.
private func rspamd(_ files: [String: String]) throws -> ImportResult {
    try RspamdImport.result(of: files.keys.sorted().map { "/copy/" + $0 }) { path throws(Obstacle) in
        guard let text = files[String(path.dropFirst("/copy/".count))] else {
            throw Obstacle("cannot read \(path)")
        }
        return SourceFile(text, path: path)
    }
}

private func spamAssassin(_ text: String) throws -> ImportResult {
    try SpamAssassinImport.result(of: [SourceFile(text, path: "local.cf")])
}

@Suite("Import: rspamd")
struct RspamdImportTests {
    private static let documents: [Case] = [
        Case("a = 1; b: 'x\\'y', c \"#\" # d\n/* e /* f */ */ g = h i", gives: "a=1 b=x'y c=# g=h i"),
        Case("group \"g\" { symbol s { weight = 2 } }", gives: "group.g.symbol.s.weight=2"),
        Case("a = [1,\n 2,]\na = 3\nb\n{\n}", gives: "a=1|2|3 b="),
        Case("a = <<EOD\n} x\nEOD;\nb = ${DBDIR}/m", gives: "a=} x b=${DBDIR}/m"),
        Case("{\"a\": {\"b\": null}}", gives: "a.b=null"),
        Case("a {\nb = 1", gives: "f:2: a `}` is missing"),
        Case("a = \"b\nc", gives: "f:1: a quoted text does not end"),
        Case("a = [1", gives: "f:1: a value or a `]` is missing"),
        Case("a = <<E\nb", gives: "f:1: a heredoc does not end"),
        Case("a = 'b' c = 1", gives: "f:1: a `;` is missing"),
        Case("/* a", gives: "f:1: a comment does not end"),
        Case("a = " + String(repeating: "[", count: 99), gives: "f:1: the file has more than 32 levels"),
        Case(String(repeating: "a ", count: 99) + "{}", gives: "f:1: the file has more than 32 levels"),
        Case(
            String(repeating: "a=1;", count: ImportLimits.filterSettings + 1),
            gives: "f:1: the file has more than"),
        Case(
            String(repeating: "a", count: ImportLimits.keyOctets + 1) + "=1",
            gives: "f:1: a key is missing, or longer"),
    ]

    @Test("UCL is read, or refused with its line", arguments: documents)
    func reads(_ sample: Case) {
        do {
            let settings = try UCLReader.settings(in: SourceFile(sample.input, path: "f"))
            #expect(
                settings.map { "\($0.origin.name)=\($0.values.joined(separator: "|"))" }.joined(
                    separator: " ") == sample.expected)
        } catch { #expect(error.description.hasPrefix(sample.expected)) }
    }

    private static func file(
        _ name: String, _ text: String, _ others: [String: String] = [:], gives: String
    ) -> Case {
        Case(text, others.merging(["local.d/" + name: text]) { $1 }, gives: gives)
    }

    private static let map = ["local.d/m.map": "# c\nA@example.org\nexample.net # c\nb@example.org X:1\n"]
    private static let from = "R { type = from; map = \"/etc/rspamd/local.d/m.map\"; "
    private static let settings: [Case] = [
        file(
            "actions.conf", "add_header = 8; greylist = null",
            gives: "greylist: off quarantine: off reject: 12.75 tag: 6.8"),
        file("actions.conf", "# nothing", gives: "quarantine: off reject: 12.75 tag: 5.1"),
        file("actions.conf", "reject = 30", ["override.d/actions.conf": "reject = 20"], gives: "reject: 17 "),
        file(
            "actions.conf", "rewrite_subject = 10",
            gives: "not-taken 1 rewrite_subject: Chappe has one action"),
        file(
            "actions.conf", "reject = 1; reject = 2", gives: "not-taken 1 reject: its value is not one number"
        ),
        file("actions.conf", "\n.include(try=true) \"x\"", gives: "not-taken 2 .include"),
        file("actions.conf", "actions { reject = 20 }", gives: "not-taken 1 actions.reject"),
        file("metrics.conf", "actions { reject = 20 }", gives: "reject: 17 "),
        file("groups.conf", "symbols { R_SPF_FAIL { weight = 2 } }", gives: "findings: spf.fail: 1.7"),
        file(
            "rbl_group.conf", "symbols { DBL_SPAM { score = 2 } }",
            ["override.d/rbl_group.conf": "symbols {}"],
            gives: "not-taken 1 symbols.DBL_SPAM.score: it is overridden"),
        file("groups.conf", "symbols { BAYES_SPAM { weight = 2 } }", gives: "chappe learn spam"),
        file("rbl.conf", "rbls { spamhaus { enabled = false } }", gives: "dns: zen: off"),
        file(
            "rbl.conf", "rbls { m { rbl = bl.example.org; checks = [from] } }",
            ["local.d/groups.conf": "symbols { M { weight = 4 } }"],
            gives: "bl-example-org: type: hosts weight: 3.4 zone: bl.example.org"),
        file(
            "rbl.conf", "rbls { m { rbl = k.zen.dq.spamhaus.net; from = true } }",
            gives: "contains an access key"),
        file(
            "settings.conf", "s { rcpt = \"@example.org\"; apply { actions { \"add header\" = 10 } } }",
            gives: "recipients: example.org: tag: 8.5"),
        file(
            "settings.conf", "s { rcpt = \"@example.org\"; apply { actions { add_header = 10 } } }",
            ["local.d/actions.conf": "rewrite_subject = 8"], gives: "recipients: example.org: tag: 6.8"),
        file(
            "settings.conf", "s { rcpt = a@example.org; ip = 192.0.2.1; want_spam = yes }",
            gives: "not-taken 1 s: the import cannot convert a rule with `ip`"),
        file(
            "settings.conf", "s { rcpt = a@example.org; from = \"@example.net\"; want_spam = yes }",
            gives: "chappe allow add example.net --to a@example.org --reason"),
        file(
            "settings.conf", "s { rcpt = \"/a/\"; from = \"@example.net\"; want_spam = yes }",
            gives: "none of its recipients"),
        file(
            "multimap.conf", from + "action = reject }", map,
            gives: "chappe block add a@example.org example.net --reason 'imported from rspamd'"),
        file(
            "multimap.conf", from + "score = -9; filter = \"email:domain\" }", map,
            gives: "chappe allow add example.net --reason"),
        file(
            "multimap.conf", from + "score = 2 }", map, gives: "not-taken 1 R: it neither accepts nor rejects"
        ),
        file("multimap.conf", from + "action = reject; regexp = true }", map, gives: "a rule with `regexp`"),
        file(
            "multimap.conf", from + "action = reject }",
            gives: "a map is left out: cannot read /copy/local.d/m.map"),
        file(
            "multimap.conf", "R { type = ip; map = [\"192.0.2.0/24\"]; action = reject }",
            gives: "chappe host block 192.0.2.0/24 --reason"),
        file(
            "multimap.conf",
            from + String(repeating: "map = \"$CONFDIR/x\";", count: ImportLimits.filterFiles)
                + "action = reject }", gives: "only 1000 plain local files"),
        file(
            "whitelist.conf", "rules { W { valid_dkim = true; domains = [\"example.org\"] } }",
            gives: "chappe allow add example.org --reason"),
        file(
            "maps.d/dmarc_whitelist.inc.local", "example.org\nexample.net bl:1",
            gives: "chappe allow add example.org --reason"),
        file("own.lua", "x(", gives: "Chappe runs no Lua"),
    ]

    @Test("a setting is converted or reported", arguments: settings)
    func converts(_ sample: Case) throws {
        let text = everything(try rspamd(sample.files))
        #expect(text.contains(sample.expected), "\(text)")
    }

    @Test("virus scanners and the default greylisting become steps")
    func steps() throws {
        let steps = try rspamd(["local.d/antivirus.conf": ""]).steps.joined()
        #expect(steps.contains("no virus scanner") && steps.contains("greylist: 3.4"))
    }

    @Test("DKIM signing and refused file names become steps")
    func signingAndFiles() throws {
        let steps = try rspamd([
            "local.d/dkim_signing.conf": "",
            "local.d/multimap.conf": "R { type = filename; regexp = true; map = [exe]; action = reject }",
        ]).steps.joined()
        #expect(steps.contains("runbooks/dkim.md") && steps.contains("`filter.files.blocked-types`"))
    }

    @Test("a recipient's threshold above the general rewrite_subject is listed once")
    func inheritedTag() throws {
        let items = try rspamd([
            "local.d/actions.conf": "rewrite_subject = 8",
            "local.d/settings.conf":
                "s { rcpt = \"@example.org\"; apply { actions { \"add header\" = 10 } } }",
        ]).items.filter { $0.place.file.hasSuffix("settings.conf") }
        #expect(items.map(\.state) == [.changed])
        #expect(items.first?.reason.contains("tag: 6.8`; that is the general rewrite_subject") == true)
    }
}

@Suite("Import: SpamAssassin and Proxmox Mail Gateway")
struct SpamAssassinImportTests {
    private static let settings: [Case] = [
        Case("required_score 4\nrequired_hits 6.5 # c", gives: "quarantine: off reject: off tag: 6.5"),
        Case(
            "required_score 4\nrequired_hits 6.5",
            gives: "not-taken 1 required_score: it is overridden at local.cf:2"),
        Case("# nothing", gives: "quarantine: off reject: off tag: 5"),
        Case("score FSL_HELO_BARE_IP_1 2", gives: "helo.address: 2"),
        Case("required_score nan", gives: "not-taken 1"),
        Case("score SPF_FAIL 0 1 2 3", gives: "findings: spf.fail: 3"),
        Case("score SPF_FAIL (1)", gives: "it is relative"),
        Case(
            "whitelist_from *@a.example *@*.b.example x*@c.example *.ru -x@d.example",
            gives: "chappe allow add a.example b.example --reason"),
        Case("welcomelist_from_rcvd a@a.example b.example", gives: "chappe allow add a@a.example --reason"),
        Case(
            "blacklist_from o'a`id`$x@a.example",
            gives: #"chappe block add 'o'\''a`id`$x@a.example' --reason"#),
        Case(
            "blacklist_from a@a.example b@a.example\nunblocklist_from a@a.example",
            gives: "chappe block add b@a.example --reason"),
        Case(
            "all_spam_to *@a.example",
            gives: "a.example: discard: off greylist: off quarantine: off reject: off tag: off"),
        Case(
            "trusted_networks 192.168/16 10. 0/0 !172.16.0.1 172.16/12",
            gives: "forwarders: [192.168.0.0/16, 10.0.0.0/8]"),
        Case(
            "header L eval:check_rbl('l', 'bl.example.org.')\nscore L 2.5",
            gives: "type: hosts weight: 2.5 zone: bl.example.org"),
        Case("urirhssub L bl.example.org. A 2", gives: "only some answers"),
        Case("skip_rbl_checks 1", gives: "dns: mailspike: off psbl: off zen: off"),
        Case("ifplugin X\nscore SPF_FAIL 1\nelse\nscore SPF_FAIL 2\nendif", gives: "spf.fail: 1"),
        Case(
            "if (version > 3)\nrequired_score 1\nendif",
            gives: "not-taken 2 required_score: it depends on a condition"),
        Case("body B /x/", gives: "not-taken 1 body B: own rules"),
    ]

    @Test("a line of SpamAssassin is converted or reported", arguments: settings)
    func converts(_ sample: Case) throws {
        let text = everything(try spamAssassin(sample.input))
        #expect(text.contains(sample.expected), "\(text)")
    }

    private static func rule(_ state: String = "in, ACTIVE", _ groups: String, _ action: String) -> String {
        "RULE 1 (prio: 80, \(state)): R\n\(groups)\n  ACTION group 9: A\n    OBJECT Action 9: \(action)\n"
    }

    private static let spam = "  WHAT group 2 (and=0, invert=0): S\n    OBJECT Spam Filter 3: Level "
    private static let from = "  FROM group 2 (and=0, invert=0): L\n    OBJECT "
    private static let to = "\n  TO group 3 (and=0, invert=0): T\n    OBJECT Domain 4: b.example"
    private static let gateways: [Case] = [
        Case(
            "section: mail\n\tdnsbl_sites zen.spamhaus.org*2,bl.example.org",
            gives: "weight: 3 zone: bl.example.org zen: on"),
        Case("required_score 4", gives: "not-taken 1 required_score: the gateway decides"),
        Case("section: spamquar\n\tlifetime 30", gives: "quarantine: retention: 30d"),
        Case(
            rule("in, ACTIVE", spam + "7", "Move to quarantine.")
                + rule("in, ACTIVE", spam + "6", "Move to quarantine."),
            gives: "quarantine: 6 reject: off tag: off"),
        Case(rule("in, ACTIVE", spam + "7" + to, "block message"), gives: "recipients: b.example: reject: 7"),
        Case(
            rule("in, inactive", spam + "7", "block message"), gives: "not-taken 1 rule R: it is not active"),
        Case(
            rule("out, ACTIVE", spam + "7", "block message"),
            gives: "not-taken 1 rule R: it applies to outgoing"),
        Case(
            rule("in, ACTIVE", from + "Domain 1: a.example" + to, "accept message"),
            gives: "chappe allow add a.example --to b.example"),
        Case(
            rule("in, ACTIVE", from + #"Regular Expression 1: .*@a\.example"#, "block message"),
            gives: "chappe block add a.example --reason"),
        Case(
            rule("in, ACTIVE", from + "IP Network 1: 2001:db8::/32", "block message"),
            gives: "chappe host block 2001:db8::/32 --reason"),
        Case(
            rule(
                "in, ACTIVE", "  FROM mode: and=0 invert=1\n" + from + "Domain 1: a.example", "block message"),
            gives: "not-taken 1 rule R: it inverts"),
        Case(
            rule("in, ACTIVE", from + "Domain 1: a.example\n  TO group 3: Empty", "block message"),
            gives: "no senders or no recipients"),
        Case(
            "Found RULE 4 (prio: 98, in, active): B\n  FOUND FROM GROUP 2: B\n    OBJECT 1: a@a.example\n  FOUND ACTION GROUP 3: B\n    OBJECT 3: block message",
            gives: "chappe block add a@a.example --reason"),
    ]

    @Test("a setting or rule of the gateway is converted or reported", arguments: gateways)
    func convertsGateway(_ sample: Case) throws {
        let text = everything(try PMGImport.result(of: [SourceFile(sample.input, path: "input.cf")]))
        #expect(text.contains(sample.expected), "\(text)")
    }

    @Test(
        "the gateway's ClamAV is on by default, and then needs a step",
        arguments: ["", "clamav 1", "clamav 0"])
    func clamAV(line: String) throws {
        let result = try PMGImport.result(of: [SourceFile("section: admin\n\t" + line, path: "pmg.conf")])
        #expect(result.steps.contains { $0.contains("filter.viruses.engines") } == (line != "clamav 0"))
    }

    @Test("a long list becomes several commands, which are comments at the end of the YAML")
    func commands() throws {
        let result = try spamAssassin(
            (0...ImportLimits.commandEntries).map { "blacklist_from a\($0)@a.example\n" }.joined())
        #expect(result.commands.count == 2)
        #expect(
            result.yaml.hasSuffix(
                "#   chappe block add a50@a.example --reason 'imported from SpamAssassin'\n"))
    }

    @Test("input beyond a limit, or of an unknown kind, is refused")
    func limits() {
        let many = String(repeating: "x\n", count: ImportLimits.filterSettings + 1)
        let files = Array(repeating: SourceFile(""), count: ImportLimits.filterFiles + 1)
        #expect(failure { try spamAssassin(many) }.contains("more than 100000 settings"))
        #expect(
            failure { try PMGImport.result(of: [SourceFile(many)]) }.contains("more than 100000 settings"))
        #expect(failure { try SpamAssassinImport.result(of: files) }.contains("more than 1000 files"))
        #expect(
            failure { try spamAssassin(String(repeating: "if 1\n", count: 33)) }.contains(
                "more than 32 conditions"))
        #expect(
            failure { try PMGImport.result(of: [SourceFile("x", path: "x")]) }.contains("it is not pmg.conf"))
    }
}
