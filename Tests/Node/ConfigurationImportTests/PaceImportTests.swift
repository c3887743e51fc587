import Testing

@testable import ConfigurationImport

@Suite("Import: limits for providers")
struct PaceImportTests {
    private static let patterns: [Case] = [
        Case(#"(?i)\[TS?S04\]"#, gives: "/[tss04] /[ts04]"),
        Case(#".*Too\s+many (?:a|b)\.c.*|x[12]"#, gives: "/too many a.c /too many b.c /x1 /x2"),
        Case("^421", gives: "421/"),
        Case(#"^4[25]1 .* later"#, gives: "421/later 451/later"),
        Case(#"421 4\.7\.0 \[A\]"#, gives: "4.7.0/[a]"),
        Case("Busy. Try", gives: "/busy. try"),
        Case("DT:SPM*", gives: "/dt:sp"),
        Case("a.*b", gives: "it has `.*` between"),
        Case("isn.t", gives: "it has `.` for any character"),
        Case(#"from \d+"#, gives: #"it has `\d`"#),
        Case("^busy", gives: "it has `^` before"),
        Case("busy$", gives: "it has `$`"),
        Case("(?!a)b", gives: "it has `(?!`"),
        Case("[^a]", gives: "it has `[...]`"),
        Case("a+b", gives: "it has `+`"),
        Case("a\u{1B}", gives: "it has a control character"),
        Case("a|", gives: "it matches every reply"),
        Case("250 ok", gives: "rules apply only to refusals"),
        Case(#"421 4\.7\."#, gives: "it begins with a part of a reply code"),
        Case("x[0-9][0-9]", gives: "it stands for more than 64 phrases"),
        Case(String(repeating: "(", count: 40), gives: "its groups are nested more than 32"),
        Case(String(repeating: "a", count: ImportLimits.patternOctets + 1), gives: "it is longer than 1024"),
    ]

    @Test(
        "a regular expression becomes codes and phrases, or is refused with the reason", arguments: patterns)
    func translates(_ sample: Case) {
        do {
            let matches = try ReplyPattern(sample.input).matches
            #expect(matches.map { "\($0.code ?? "")/\($0.phrase)" }.joined(separator: " ") == sample.expected)
        } catch {
            #expect(error.description.hasPrefix(sample.expected))
        }
    }

    private static let big = "[provider.Big]\nmatch = [{MXSuffix = '.big.example.'}]\n"
    private static let rule = "[[default.automation]]\nduration = '2 hours'\n"
    private static let pause = rule + "regex = 'slow'\naction = 'Suspend'\n"

    private static let kumo: [Case] = [
        Case(
            big + "max_message_rate = 'local:1,000/hr'\n[default]\nconnection_limit = 9",
            gives:
                "big.example: big pace: limits: big: connections: 9 rates: [1000/h] default: connections: 9"),
        Case(big + "connection_limit = 9\nprovider_connection_limit = 5", gives: "big: connections: 5"),
        Case(
            big + "connection_limit = 2\n['big.example']\nconnection_limit = 9", gives: "big: connections: 9"),
        Case(
            big + "connection_limit = 2", ["later": "[provider.Big]\nconnection_limit = 3"],
            gives: "big: connections: 3"),
        Case(
            big + "connection_limit = 2", ["later": "[provider.Big]\nreplace_base = true"],
            gives: "not-taken 3 provider.Big.connection_limit: later:1 replaces it"),
        Case(
            "['gmail.com']\nmax_connection_rate = '5/10m'",
            gives: "google.com: google pace: limits: google: connection-rates: [5/10m]"),
        Case(
            "['a.example']\nmx_rollup = false\nconnection_limit = 1",
            gives: "not-taken 3 a.example.connection_limit: with `mx_rollup = false`"),
        Case(
            "[default]\nconnection_limit = 0",
            gives: "not-taken 2 default.connection_limit: Chappe allows 1 to"),
        Case(pause, gives: "rules: default-1: texts: [slow] pause: true for: 2h"),
        Case(
            pause + big + pause.replacing("default", with: "provider.Big"),
            gives: "rules: big-1: providers: [big]"),
        Case(
            pause + pause,
            gives: "not-taken 7 default.automation `slow`: the pattern at first:3 matches first"),
        Case(
            pause + "trigger = {Threshold = '5/hr'}",
            gives: "texts: [slow] threshold: 5/h pause: true for: 2h"),
        Case(
            pause + "trigger = {Threshold = '5/hr'}\n" + pause,
            gives: "threshold: 5/h pause: true for: 2h default-2: texts: [slow] pause: true"),
        Case(
            pause + "trigger = {Threshold = 'often'}",
            gives: "not-taken 3 default.automation `slow`: its `trigger` is not a threshold"),
        Case(
            rule + "regex = ['a', '421 b']\naction = {SetConfig = {name = 'connection_limit', value = 1}}",
            gives: "texts: [a] connections: 1 for: 2h default-2: codes: [421] texts: [b]"),
        Case(
            rule + "regex = 'a'\naction = 'Bounce'",
            gives: "not-taken 3 default.automation `a`: Chappe has no action like `Bounce`"),
    ]

    @Test("KumoMTA's shaping becomes `pace`, and the rest is listed", arguments: kumo)
    func shaping(_ sample: Case) throws {
        let result = try KumoImport.result(
            of: [SourceFile(sample.input, path: "first")] + sample.files.map { SourceFile($1, path: $0) })
        #expect((result.active + "\n" + result.report).contains(sample.expected))
    }

    private static func backoff(_ replies: String, _ settings: String) -> String {
        "<smtp-pattern-list l>\n\(replies)\n</smtp-pattern-list>\n<domain *>\nsmtp-pattern-list l\n\(settings)\n</domain>\n"
    }

    private static let slow = "reply /slow/ mode=backoff"
    private static let powerMTA: [Case] = [
        Case(
            "<domain *>\nmax-smtp-out 5 # a\nmax-msg-rate 9/min\n</domain>\n<Domain a.example>\nmax-msg-rate unlimited\n</domain>",
            gives: "a-example: connections: 5 default: connections: 5 rates: [9/m]"),
        Case(
            "domain-macro c com, fr\n<domain yahoo.$c>\nmax-smtp-out 5\n</domain>\n<domain aol.com>\nmax-smtp-out 7\n</domain>",
            gives: "providers: yahoodns.net: yahoo pace: limits: yahoo: connections: 5"),
        Case(
            "<domain $c>\nmax-smtp-out 5\n</domain>",
            gives: "not-taken 1 <domain $c>: `$c` is not a domain name or a defined macro"),
        Case(
            "<virtual-mta a>\n<domain *>\nmax-smtp-out 5\n</domain>\n</virtual-mta>",
            gives: "not-taken 2 <domain *>: it is inside `virtual-mta`"),
        Case(
            backoff(
                #"reply /a\/#b/ mode=backoff # c"#, "backoff-max-msg-rate 1/m\nbackoff-to-normal-after 1h30m"),
            gives: ##"texts: ["a/#b"] rates: [1/m] for: 90m"##),
        Case(
            backoff(slow + " backoff-to-normal-after=2h", "backoff-max-msg-rate 0"),
            gives: "texts: [slow] pause: true for: 2h"),
        Case(
            backoff(slow, "backoff-max-smtp-out 1"),
            gives: "changed 2 reply `slow`: pace.rules: default-1; it lasts 1h"),
        Case(backoff(slow, ""), gives: "not-taken 2 reply `slow`: backoff mode lowers no limit"),
        Case(
            backoff("reply /slo/ mode=normal\n" + slow, "backoff-max-smtp-out 1"),
            gives: "not-taken 3 reply `slow`: the pattern at f:2 matches first"),
        Case("<domain *>\n", gives: "f:1: this block does not end"),
        Case("<domain *>\n</source>", gives: "f:2: this tag closes no open block; close the block of line 1"),
        Case(String(repeating: "<a>\n", count: 40), gives: "f:33: blocks are nested more than 32"),
        Case(
            "domain-macro m \(String(repeating: "a,", count: ImportLimits.paceEntries))b\n<domain $m>\nmax-smtp-out 1\n</domain>",
            gives: "f:2: there are more than 5000"),
    ]

    @Test("PowerMTA's limits become `pace`, and the rest is listed", arguments: powerMTA)
    func domains(_ sample: Case) {
        do {
            let result = try PowerMTAImport.result(of: [SourceFile(sample.input, path: "f")])
            #expect((result.active + "\n" + result.report).contains(sample.expected))
        } catch {
            #expect(error.description.hasPrefix(sample.expected))
        }
    }

    @Test("no password of the other servers appears in the result")
    func hides() throws {
        let results = [
            try KumoImport.result(of: [
                SourceFile("[default]\nsmtp_auth_plain_password = {key_data = 'hunter2'}")
            ]),
            try PowerMTAImport.result(of: [
                SourceFile(
                    "<smtp-user a>\npassword hunter2\n</smtp-user>\n<domain *>\nauth-password hunter2\nhunter2\n</domain>"
                )
            ]),
        ]
        for result in results {
            #expect(!result.items.isEmpty && !(result.yaml + result.report).contains("hunter2"))
        }
    }
}
