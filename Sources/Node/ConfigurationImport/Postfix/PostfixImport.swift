import MailValues

/// Turns main.cf, master.cf and their tables into a configuration.
package final class PostfixImport {
    let parameters: PostfixParameters
    let machine: PostfixMachine
    let services: [MasterService]
    var items: [ImportItem] = []
    var steps: [String] = []
    /// For the main service, and for each other one that receives mail from other machines without a login.
    var recipientAccess: [RecipientAccess] = []
    /// The first host of each route that has hosts.
    var routeHosts: [String] = []
    /// The entries of `directories`.
    var directories: [YAMLEntry] = []
    /// The parameters that have an item.
    private(set) var reported: Set<String> = []
    private var tableCache: [String: Result<PostfixTable, Obstacle>] = [:]

    /// - Parameter main: its path must be absolute, because its folder is `$config_directory`.
    package static func result(
        of main: SourceFile, master: SourceFile?, on machine: PostfixMachine
    ) throws(ImportError) -> ImportResult {
        try PostfixImport(main, master, machine).run(main)
    }

    private init(_ main: SourceFile, _ master: SourceFile?, _ machine: PostfixMachine) throws(ImportError) {
        let folder = main.path.lastIndex(of: "/").map { String(main.path[..<$0]) } ?? "."
        parameters = try PostfixParameters(main, folder: folder, machineName: machine.name)
        self.machine = machine
        if let master {
            services = try MasterService.all(in: master)
        } else {
            services = MasterService.defaults(at: main.place(nil))
            steps = [
                "There is no master.cf beside main.cf, so the import assumed one SMTP service on port 25. Check `listeners`."
            ]
        }
    }

    private func run(_ main: SourceFile) throws(ImportError) -> ImportResult {
        let hostname = hostname()
        var settings = [YAMLEntry("hostname", hostname)]
        let aliases = aliases()
        settings.append(YAMLEntry("postmaster", aliases.postmaster ?? assumedPostmaster(hostname)))
        let certificates = certificates()
        var peers = ListenerPeers(self)
        let intake = try listeners(hasCertificate: certificates.isActive, peers: &peers)
        var routes = PostfixRoutes(self)
        let (domains, rewriting) = domains(routes: &routes, aliases: aliases.names)
        let abuse = aliases.abuse.map { [YAMLEntry("abuse", $0)] } ?? []
        settings += [
            intake.listeners, YAMLEntry("tls", certificates.value == .sections([]) ? [] : [certificates]),
            YAMLEntry("limits", limits()), YAMLEntry("filter", filter()),
            YAMLEntry("relay", intake.networks + [YAMLEntry("domains", domains)] + abuse),
        ]
        settings += routes.settings() + aliases.settings + rewriting
        settings += [YAMLEntry("directories", directories)] + peers.settings
        settings.append(YAMLEntry("delivery", delivery(hostname: hostname) + [routes.tlsForMX()]))
        settings.append(YAMLEntry("milters", milters()))
        reportTheRest()
        if let failure = parameters.failure { throw failure }
        return ImportResult(
            title: "Imported from \(main.path). `chappe config example` explains all settings.",
            settings: settings,
            items: items.filter { $0.place.file == main.path } + items.filter { $0.place.file != main.path },
            steps: steps)
    }

    // MARK: Reporting

    /// Reports on a parameter, also if it has its default.
    func report(_ name: String, _ state: ImportItem.State, _ reason: String) {
        reported.insert(name)
        items.append(ImportItem(parameters.place(of: name), name, state, reason))
    }

    func report(ifSet names: String..., as state: ImportItem.State, _ reason: String) {
        for name in names where parameters.isSet(name) { report(name, state, reason) }
    }

    /// Reports that mail will flow differently until the operator acts.
    func leaveOut(_ name: String, _ cause: String, at place: Place? = nil) {
        reported.insert(name)
        items.append(ImportItem(place ?? parameters.place(of: name), name, .notTaken, cause))
        steps.append("`\(name)` is not taken over completely: \(cause).")
    }

    private func reportTheRest() {
        if let place = parameters.ignoredLine {
            items.append(
                ImportItem(
                    place, "(line)", .notTaken,
                    "the first line begins with white space, so Postfix ignores it"))
        }
        for definition in parameters.definitions {
            let (name, last) = (definition.name, parameters.place(of: definition.name))
            if last != definition.place {
                items.append(
                    ImportItem(definition.place, name, .notTaken, "line \(last.line ?? 0) sets it again"))
            } else if let other = parameters.undefined[name], !name.contains("password") {
                report(
                    name, .changed,
                    "it refers to \(("$" + other).shown), which main.cf does not set; that was read as empty")
            }
            guard last == definition.place, !reported.contains(name) else { continue }
            let known = PostfixRemarks.remark(on: name, routeHosts: routeHosts.withoutRepeats)
            if known == nil, parameters.referenced.contains(name) {
                report(name, .taken, "other settings use its value")
            } else if definition.text.isEmpty {
                report(name, .notTaken, "it is empty, so there is nothing to take over")
            } else {
                report(name, .notTaken, known?.reason ?? "Chappe has no such setting")
                if known?.needsAction == true, let known {
                    steps.append("`\(name)` is not taken over: \(known.reason).")
                }
            }
        }
    }

    // MARK: Tables

    func table(_ name: String, at place: Place, keyEnd: String = "") throws(Obstacle) -> PostfixTable {
        if let known = tableCache[name] { return try known.get() }
        let result = Result { () throws(Obstacle) in
            try PostfixTable(name, at: place, keyEnd: keyEnd, machine: machine)
        }
        tableCache[name] = result
        return try result.get()
    }

    /// The entries of a parameter's tables, without those that an earlier table hides. A `static:` table has the key "".
    func entries(of name: String, keyEnd: String = "") -> (entries: [PostfixTable.Entry], obstacle: Obstacle?)
    {
        var (entries, keys): ([PostfixTable.Entry], Set<String>) = ([], [])
        var obstacle: Obstacle?
        for word in parameters.words(name).withoutRepeats.prefix(while: { $0.utf8.first != 0x23 })
        where !keys.contains("") {
            do throws(Obstacle) {
                entries += try table(word, at: parameters.place(of: name), keyEnd: keyEnd).entries.filter {
                    keys.insert($0.key).inserted
                }
            } catch {
                obstacle = obstacle ?? error
            }
        }
        return (entries, obstacle)
    }

    /// Looks up each key in all tables of a parameter, and returns the first entry that it finds.
    func entry(in name: String, for keys: [String]) -> PostfixTable.Entry? {
        let tables = parameters.words(name).prefix { !$0.hasPrefix("#") }.compactMap {
            try? table($0, at: parameters.place(of: name))
        }
        return keys.lazy.flatMap { key in tables.compactMap { $0.byKey[key] ?? $0.byKey[""] } }.first
    }

    /// Reads the parameters as a service in master.cf sees them.
    func reading<Value>(as service: MasterService?, _ read: () -> Value) -> Value {
        parameters.overrides = service?.overrides ?? [:]
        defer { parameters.overrides = [:] }
        return read()
    }

    // MARK: Names

    private func hostname() -> String {
        report(ifSet: "mydomain", as: .taken, "other settings use its value")
        let name = parameters["myhostname"].domainName
        if let name, parameters.isSet("myhostname") {
            report("myhostname", .taken, "hostname: \(name)")
            return name
        }
        let own = name ?? machine.name.domainName ?? "localhost"
        report(
            "myhostname", .changed,
            "it is not set to a valid name, so `hostname` is this machine's name, \(own)")
        steps.append("Check `hostname`: it is the name of the machine that ran the import.")
        return own
    }

    private func assumedPostmaster(_ hostname: String) -> String {
        steps.append(
            "Set `postmaster` to an address that somebody reads. No alias leads from postmaster to one address."
        )
        let domain = parameters["mydomain"].domainName.flatMap { $0.contains(".") ? $0 : nil }
        return "postmaster@\(domain ?? hostname)"
    }
}
