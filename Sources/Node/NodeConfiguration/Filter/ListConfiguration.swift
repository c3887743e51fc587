package import BlockLists
package import FilterValues
package import MailValues
import Synchronization
import TransportSecurity
import Yams

/// DNS lists and local lists.
package struct ListConfiguration: Sendable, Equatable {
    package var mode = CheckMode.on
    package var timeout = Duration.seconds(2)
    package var health = ListClient.Settings()
    package var skippedDomains: Set<Domain> = []
    /// The catalogue's lists and the operator's, including those that are off.
    package var dns: [DNSList] = []
    package var local: [LocalList] = []
    private var usesDefaults = true
    private var isFilterOn = false

    package init() {}

    package var findingKinds: [FindingKind] { dns.flatMap(\.findingKinds) + local.map(\.findingKind) }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {
            Setting<FilterConfiguration>(step: { $1.lists.isFilterOn = $1.mode != .off })
            Setting(
                "lists", section: \.lists, table,
                "Block lists in DNS and in files. `chappe lists ls -o wide` shows their state and terms of use."
            )
        }
    }

    private static var table: SettingTable<Self> {
        SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting(
                "defaults", \.usesDefaults, .flag,
                """
                Use the DNS lists zen, dbl, surbl, uribl, mailspike, psbl and sem-fresh. Most are free only for \
                small sites that do not sell the filtering, and refuse queries from public resolvers.
                """)
            Setting(
                "timeout", \.timeout, .duration(from: "100ms", to: "30s"), "time for all queries of a message"
            )
            Setting(
                "test-interval", \.health.testInterval, .duration(from: "1s", to: "1h"),
                "time between the health tests of a DNS list")
            Setting(
                "known-good", list: \.health.knownGood, .address,
                """
                Addresses of your own and your partners' mail servers. A DNS list that lists one does not count. \
                If empty, the public addresses named in `listeners` are used.
                """)
            Setting(
                "skip-domains", list: \.skippedDomains, .domain, "domains that are never sent to a DNS list")
            Setting<Self>(
                custom: "dns",
                "Changes to the shipped DNS lists, and your own; see runbooks/filter-lists.md.",
                .example(),
                showing: [
                    .yaml("spamcop: watch"), .yaml("uribl: off"),
                    .yaml("zen: {key-file: secrets/dqs, key-zone: zen.dq.spamhaus.net}"),
                    .yaml("mine: {zone: bl.example.org, type: hosts, ipv6: true, weight: 3}"),
                    .yaml("links:"), .yaml("  zone: uri.example.org"), .yaml("  type: domains"),
                    .yaml("  test-listed: test.example.org"), .yaml("  test-unlisted: invalid.example.org"),
                    .yaml("  host-names: true"), .yaml("  link-addresses: false"),
                    .yaml("  refused: 127.0.0.255"), .yaml("  daily-limit: 50000"),
                    .yaml("  removal: https://uri.example.org/remove"),
                    .yaml("  terms: by contract"),
                    .yaml("  answers: {phishing: {codes: 127.0.0.4-7, weight: 5, meaning: phishing domain}}"),
                ]
            ) { $2.readDNSLists($0.section($1)) }
            Setting<Self>(
                custom: "local",
                """
                Files with one network, domain, URL, mail address or SHA-256 of an attachment per line, or in a \
                format of Spamhaus DROP or URLhaus. The node reads a file again when it changes. All members use the \
                newest file. With `url` instead of `path`, one member downloads the file for all.
                """, .example(),
                showing: [
                    .yaml("unwanted: {path: unwanted.txt, class: criminal, weight: 7, shared: true}"),
                    .yaml(
                        "drop: {url: \"https://www.spamhaus.org/drop/drop_v4.json\", interval: 1d, weight: 7}"
                    ),
                ]
            ) { $2.readLocalLists($0.section($1)) }
        }
    }

    private mutating func readDNSLists(_ table: Section) {
        let names = table.keys(.listName).map(\.name)
        guard isFilterOn || !names.isEmpty else { return }
        let catalogue = ListCatalogue(for: table)
        skippedDomains.formUnion(catalogue.skippedDomains)
        dns = catalogue.lists
        for index in dns.indices where !usesDefaults { dns[index].mode = .off }
        for name in names {
            let index = dns.firstIndex { $0.name == name } ?? dns.endIndex
            if index == dns.endIndex { dns.append(DNSList(name: name)) }
            dns[index].mode = .on
            if table.node(name)?.scalar != nil {
                dns[index].mode = table.value(name, .choice) ?? .off
            } else {
                DNSList.settings.read(table.section(name), into: &dns[index])
            }
            if let problem = catalogue.problem(with: dns[index]) { table.error(name, problem) }
        }
    }

    private mutating func readLocalLists(_ table: Section) {
        for (name, _) in table.keys(.listName) {
            var list = LocalList(name: name)
            let section = table.section(name)
            LocalList.settings.read(section, into: &list)
            if dns.contains(where: { $0.name == name }) { table.error(name, "is also a DNS list; rename it") }
            if isFilterOn, mode != .off, list.mode != .off, !list.path.isEmpty { list.load(for: section) }
            local.append(list)
        }
    }
}

extension LocalList {
    /// By the list's name. Parsing a large list takes seconds, which a reload must not repeat.
    private static let lastRead = Mutex<[String: ListFile]>([:])

    fileprivate static var settings: SettingTable<Self> {
        // Its errors do not repeat the value, which may contain a key.
        let url: SettingKind<String> = SettingKind<String>.text.checked { text, context in
            if let url = WebAddress(text) { return url.description }
            context.error("write an https URL with a host name and without a user name")
            return nil
        }
        return SettingTable<Self> {
            Setting("mode", \.mode, .choice, "on, watch or off")
            Setting("path", \.path, .path, "the file")
            Setting("url", optional: \.url, url, "where to download the file")
            Setting("interval", \.interval, .duration(from: "5m", to: "7d"), "time between downloads")
            Setting<Self>(step: { section, _ in
                guard section.has("path") == section.has("url") else { return }
                section.error(
                    "path",
                    section.has("path")
                        ? "cannot be used with `url`: the node keeps a download in its data directory"
                        : "is missing: give the path of the list's file, or its `url`")
            })
            Setting("shared", \.isShared, .flag, "use the newest file of any member")
            Listing.settings.embedded(at: \Self.listing)
        }
    }

    fileprivate mutating func load(for section: Section) {
        let files = section.paths.files
        if isShared, files.inspect(path) == nil, files.closedFolder(path) == nil {
            return section.warning(
                "path",
                "names \(path), which does not exist; the list is empty unless another member has the file")
        }
        guard let located = section.value("path", .file(isInput: !isShared)) else { return }
        path = located
        guard let octets = files.read(path, ListFile.octetsLongest) else {
            return section.error(
                "path",
                "names \(path), which cannot be read; check its permissions and that it has at most \(sizeText(ListFile.octetsLongest))"
            )
        }
        file = Self.lastRead.withLock { [name] in $0[name] }
        defer { Self.lastRead.withLock { [name, file] in $0[name] = file } }
        guard file?.octets != octets else { return }
        file = nil
        do { file = try ListFile(octets) } catch {
            section.error("path", "names an invalid file: \(path):\(error.line): \(error.message)")
        }
    }
}
