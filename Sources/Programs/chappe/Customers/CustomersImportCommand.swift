import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects
import FoundationEssentials
import HostSystem
import MailValues
import SourceAddresses
import SourceWatch

/// `chappe customers import`
struct CustomersImportCommand: NodeCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Import the output of `export`, or the tables of PostfixAdmin, ISPConfig or mailcow.",
        discussion: """
            A wrong line of an export is reported and skipped. Tables are imported only if all rows are right; see \
            runbooks/move-in.md. Importing a file again changes nothing.
            """)
    private static let objectsPerRequest = 2000

    @OptionGroup var node: NodeOptions
    @Option(name: .long, help: "Reason, recorded with the changes.") var reason = "import"
    @Flag(name: .long, help: "Check the files and count their objects, but change nothing.") var dryRun =
        false
    @Option(name: .long, help: "For tables: the server with the mailboxes of new domains. May be repeated.")
    var route: [String] = []
    @Flag(name: .long, help: "That server speaks LMTP.") var lmtp = false
    @Option(name: .long, help: "For tables: the owner of new domains. Default: the provider.") var tenant:
        String?
    @Flag(name: .long, help: "For tables: give each new domain a tenant of the same name.")
    var tenantPerDomain = false
    @Argument(help: ArgumentHelp("The files, or - for standard input.", valueName: "file")) var files:
        [String]

    private struct Input {
        var objects: [ImportedObject] = []
        var tables: [PanelImport.File] = []
        var refusals: [String] = []
    }

    func validate() throws {
        if tenant != nil, tenantPerDomain {
            throw ValidationError("use either --tenant or --tenant-per-domain")
        }
        if lmtp, route.isEmpty { throw ValidationError("--lmtp needs --route") }
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        var input = Input()
        for file in files { try ObjectEdit.read(file) { try read($0, of: file, into: &input) } }
        // For a table without rows, mysql writes an empty file.
        if !input.tables.isEmpty, input.objects.isEmpty, input.refusals.isEmpty {
            report(
                files.filter { name in !input.tables.contains { $0.name == name } }.map {
                    "warning: \($0) is empty"
                }, screen)
            return try importTables(input.tables, client, screen)
        }
        guard input.tables.isEmpty, route.isEmpty, tenant == nil, !tenantPerDomain else {
            guard !input.objects.isEmpty || !input.refusals.isEmpty else {
                throw Complaint("the input is empty; export the tables again", .usage)
            }
            throw Complaint("an export cannot be combined with tables or their options", .usage)
        }
        report(input.refusals, screen)
        guard dryRun else { return try send(input.objects, refused: input.refusals.count, client, screen) }
        let trial = ImportTrial(
            input.objects, onto: try existing(ObjectKind.allCases, client), now: WallClock.now())
        report(trial.refusals, screen)
        show(trial, screen)
        return input.refusals.isEmpty && trial.refusals.isEmpty ? .ok : .refused
    }

    private func read(_ octets: [UInt8], of file: String, into input: inout Input) throws {
        guard !octets.starts(with: [0x50, 0x4B, 3, 4]) else {
            throw Complaint("this is a workbook or an archive; save each table as CSV")
        }
        let lines = try FileText(octets).lines.filter { $0.octets.contains { $0 > 0x20 } }
        func isObject(_ line: FileText.Line) -> Bool {
            line.octets.lazy.filter { $0 > 0x20 }.starts(with: "{\"".utf8)
        }
        if lines.first.map(isObject) == false, let table = try PanelImport.File(name: file, octets: octets) {
            return input.tables.append(table)
        }
        guard lines.isEmpty || lines.contains(where: { $0.octets.first { $0 > 0x20 } == 0x7B }) else {
            throw Complaint(
                "expected one JSON object on each line, or a table whose first row has titles such as `domain`, `username,password` or `address,goto`"
            )
        }
        let decoder = JSONDecoder()
        for line in lines {
            let place = ImportedObject.Place(file: file, line: line.number)
            if let body = try? decoder.decode(ObjectBody.self, from: Data(line.octets)) {
                input.objects.append(ImportedObject(body, at: place))
            } else {
                input.refusals.append(
                    #"\#(place): expected one JSON object, such as {"kind": "tenant", "name": "acme"}"#)
            }
        }
    }

    private func importTables(
        _ tables: [PanelImport.File], _ client: AdminClient, _ screen: Screen
    ) throws -> Outcome {
        var defaults = PanelImport.Defaults()
        (defaults.tenant, defaults.hasTenantPerDomain) = (tenant, tenantPerDomain)
        (defaults.route, defaults.isLMTP) = (route, lmtp)
        let present = try existing([.tenant, .domain, .account], client)
        let panel = PanelImport(tables, onto: present, defaults)
        report(tables.map(\.summary), screen)
        try stop(at: panel.errors, screen)
        report(panel.warnings.map { "warning: " + $0 }, screen)
        let trial = ImportTrial(panel.objects, onto: present, now: WallClock.now())
        try stop(at: trial.refusals, screen)
        show(trial, screen)
        return dryRun ? .ok : try send(panel.objects, refused: 0, client, screen)
    }

    private func stop(at errors: [String], _ screen: Screen) throws {
        report(errors, screen)
        guard errors.isEmpty else {
            throw Complaint("\(Wording.count(errors.count, "error")); nothing was imported")
        }
    }

    private func report(_ lines: [String], _ screen: Screen) {
        for line in lines { screen.warn(Table.harmless("chappe: " + line)) }
    }

    private func show(_ trial: ImportTrial, _ screen: Screen) {
        for kind in ObjectKind.allCases where trial.added[kind] ?? trial.existing[kind] != nil {
            screen.say(
                "\(kind.outline.path): \(Wording.count(trial.added[kind] ?? 0)) new, \(Wording.count(trial.existing[kind] ?? 0)) existing"
            )
        }
        if dryRun { screen.say("dry run: nothing was changed") }
    }

    /// With secrets, because an object that leaves them out is valid only if the stored one has them.
    private func existing(_ kinds: [ObjectKind], _ client: AdminClient) throws -> ImportTrial.Existing {
        var all = ImportTrial.Existing()
        for kind in kinds {
            try ObjectAccess.pages(
                of: kind, [("origin", OriginChoice.all.rawValue), ("secrets", "true")], client
            ) {
                all[kind, default: []] += $0.filter { !$0.isOrder }
            }
        }
        return all
    }

    private func send(
        _ objects: [ImportedObject], refused: Int, _ client: AdminClient, _ screen: Screen
    ) throws -> Outcome {
        let tenants = Set(objects.filter { $0.kind == .tenant }.compactMap { $0.body.text("name") })
        let predatesProofs = ObjectImport.isExportWithoutProofs(objects.map(\.body))
        if predatesProofs {
            report(["note: this looks like an export of 0.3.0, so its new domains count as proved"], screen)
        }
        var (accepted, refused, sent) = (0, refused, 0)
        let progress = ProgressLine(on: screen)
        for batch in Self.batches(of: objects) {
            let owners = tenants.intersection(batch.compactMap { $0.body.text("tenant") })
            let answer = try client.longRunning.send(
                ObjectImport(batch.map(\.body), tenants: Array(owners), predatesProofs: predatesProofs),
                to: Routes.importObjects, query: [("reason", reason)])
            if !answer.refused.isEmpty { progress.clear() }
            for each in answer.refused where batch.indices.contains(each.index) {
                report(["\(batch[each.index].place): \(each.problem)"], screen)
            }
            accepted += answer.accepted
            refused += answer.refused.count
            sent += batch.count
            progress.show("\(Wording.count(sent)) of \(Wording.count(objects.count, "object"))")
        }
        progress.clear()
        screen.say(
            "\(Wording.count(accepted, "object")) imported"
                + (refused > 0 ? ", \(Wording.count(refused)) refused" : ""))
        for pool in accepted > 0 ? try emptyPools(of: objects.map(\.body), client) : [] {
            report(["warning: the pool \(pool) has no source address; add one, or correct the name"], screen)
        }
        return refused == 0 ? .ok : accepted > 0 ? .partial : .refused
    }

    /// An object needs those of the earlier kinds.
    private static func batches(of objects: [ImportedObject]) -> [[ImportedObject]] {
        let byKind = Dictionary(grouping: objects) { $0.kind ?? .source }
        var (batches, size) = ([[ImportedObject]](), 0)
        for kind in ObjectKind.importOrder {
            for object in byKind[kind] ?? [] {
                let octets = ObjectChange(kind, object.body).jsonOctetsMost
                size += octets
                if batches.isEmpty || size > AdminAPI.objectRequestOctets / 2
                    || batches.last?.count == objectsPerRequest
                {
                    batches.append([])
                    size = octets
                }
                batches[batches.count - 1].append(object)
            }
        }
        return batches
    }

    private func emptyPools(of objects: [ObjectBody], _ client: AdminClient) throws -> [String] {
        var pools = Set(objects.compactMap { $0.text("pool") }).subtracting([SourcePools.defaultName])
        guard !pools.isEmpty else { return [] }
        // The overview may still lack the addresses of this import.
        try ObjectAccess.pages(of: .source, [], client) {
            pools.subtract($0.compactMap { $0.text("pool") })
        }
        return pools.subtracting(try client.get(Routes.sources).addresses.flatMap(\.pools.keys)).sorted()
    }
}
