import BlockLists
import FilterValues
import MailValues
import Yams

/// The shipped file `lists.yaml`.
struct ListCatalogue {
    private(set) var lists: [DNSList] = []
    private(set) var skippedDomains: [Domain] = []
    private var unusable: [(zone: Domain, reason: String)] = []

    /// Reports the problems of the file at `setting`.
    init(for setting: Section) {
        let path = ShippedFiles.folder + "/lists.yaml"
        let paths = PathReader(
            directory: ShippedFiles.folder, files: setting.paths.files, problems: ProblemList())
        do {
            let root = try Yams.compose(yaml: Configuration.text(path: path, files: paths.files))
            read(Section(root, path: "", paths: paths))
        } catch {
            paths.problems.error(at: .file, "the file is missing, unreadable or not YAML")
        }
        guard let problem = paths.problems.inOrder.first else { return }
        setting.problems.error(
            at: setting.place, "\(path):\(problem.line): \(problem.message); reinstall Chappe")
    }

    private mutating func read(_ top: Section) {
        let (table, zones) = (top.section("lists"), top.section("unusable"))
        for (name, _) in table.keys(.listName) {
            lists.append(DNSList(name: name))
            DNSList.settings.read(table.section(name), into: &lists[lists.count - 1])
        }
        unusable = zones.keys(.domain).map { ($0.key, zones.value($0.name, .text) ?? "") }
        skippedDomains = top.values("skip-domains", .domain)
        top.finish()
    }

    func problem(with list: DNSList) -> String? {
        if list.zone.isEmpty {
            return
                "needs a valid `zone`, or the name of a shipped list: \(lists.map(\.name).joined(separator: ", "))"
        }
        if let known = lists.first(where: { $0.keyZone.map { list.zone.hasSuffix(".\($0)") } == true }) {
            return "has a key in its zone, which logs would show; write `\(known.name): {key-file: PATH}`"
        }
        return unusable.first { ".\(list.zone)".hasSuffix(".\($0.zone)") }.map {
            "cannot be used: \($0.zone) \($0.reason); remove the list"
        }
    }
}

extension DNSList {
    static var settings: SettingTable<Self> {
        let subject = SettingKind("an IP address, a domain or a mail address") { ListSubject($0) }
        return SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("type", \.kind, .choice, "what the list contains")
            Setting<Self>(step: { if $0.has("zone") { $1.keyZone = nil } })
            Setting("zone", \.zone, .listZone, "DNS zone, without a key")
            Setting("key-zone", optional: \.keyZone, .listZone, "DNS zone for queries with a key")
            Setting<Self>(custom: "key-file", "contains only the key; mode 0600") { $2.readKey($0, $1) }
            Setting("ipv6", \.hasIPv6, .flag, "also look up IPv6 hosts")
            Setting("host-names", \.hasHostNames, .flag, "also look up the whole host name of a link")
            Setting("link-addresses", \.hasLinkAddresses, .flag, "also look up links to IPv4 addresses")
            Setting("refused", list: \.refusals, .answerCode, "answers that refuse a query")
            Setting("test-listed", optional: \.testListed, subject, "always listed")
            Setting("test-unlisted", optional: \.testUnlisted, subject, "never listed")
            Setting(
                "daily-limit", \.dailyLimit, SettingKind.count(1...1_000_000_000).or("none"),
                "queries per day")
            Setting("terms", optional: \.terms, .text, "terms of use")
            Setting("removal", optional: \.removal, .text, "where to ask for the removal of an entry")
            Setting<Self>(custom: "answers", "the meaning of each answer") { $2.readAnswers($0, $1) }
        }
    }

    private mutating func readKey(_ section: Section, _ setting: String) {
        guard let path = section.value(setting, .file(isSecret: true)) else { return }
        key = section.paths.files.secret(path).flatMap { Key($0.filter { $0 != " " }) }
        dailyLimit = nil
        if key == nil {
            section.error(setting, "must name a readable file that contains only the key, without the zone")
        }
    }

    private mutating func readAnswers(_ section: Section, _ setting: String) {
        let table = section.section(setting)
        for (label, _) in table.keys(.listName) {
            readAnswer(table.section(label), finding: "list.\(name).\(label)")
        }
        // A list with one meaning has the settings of its answer beside its zone.
        if answers.isEmpty { readAnswer(section, finding: "list.\(name)") }
    }

    private mutating func readAnswer(_ section: Section, finding: String) {
        let index = answers.firstIndex { $0.listing.name == finding } ?? answers.endIndex
        if index == answers.endIndex { answers.append(Answer(finding: finding)) }
        if section.has("codes") { answers[index].codes = section.values("codes", .answerCode) }
        if let meaning = section.value("meaning", .text) { answers[index].listing.meaning = meaning }
        Listing.settings.read(section, into: &answers[index].listing)
    }
}

extension Listing {
    static var settings: SettingTable<Self> {
        let points = SettingKind("points from -100 to 100") {
            Double($0).flatMap { abs($0) <= 100 ? $0 : nil }
        }
        return SettingTable<Self> {
            Setting("weight", \.weight, points, "points of the finding")
            Setting("class", \.listClass, .choice, "what an entry says about a host")
        }
    }
}

extension SettingKind where Value == AnswerCode {
    fileprivate static var answerCode: SettingKind {
        SettingKind("an answer such as 127.0.0.2, 127.0.0.4-7, 127.0.*.1 or `bit 8`") { AnswerCode($0) }
    }
}

extension SettingKind where Value == String {
    static var listName: SettingKind {
        shortName.limited("a name of lower-case letters, digits and `-`") {
            $0 == $0.lowercased() && !$0.contains(".")
        }
    }

    /// Its errors do not repeat the value, which may contain a key. Keys have 26 or more characters.
    fileprivate static var listZone: SettingKind {
        text.checked { text, context in
            let zone = SettingKind<Domain>.domain.parse(text)?.name
            if let zone, zone.prefix(while: { $0.isLetter || $0.isNumber }).count < 26 { return zone }
            context.error(
                "write only a zone such as bl.example.org; put a key in `key-file` and answers in `codes`")
            return nil
        }
    }
}
