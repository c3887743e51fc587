package import AdminProtocol
import ClusterInterface
import HostSystem
import NodeConfiguration
import Services
import SmallFiles
import Synchronization

/// A reload, and the versions that follow from changes of single files.
extension ConfigurationService {
    /// Reads the configuration again, with what has changed in this machine's files.
    ///
    /// - Parameter author: Nil only checks. Otherwise the node uses the result, unless that has an error.
    package func reload(on host: any ConfigurationHost, by author: String?) -> ConfigurationReport {
        switching.withLock { _ in
            do { return try shelf.whileLocked { try reloadInTurn(host, author) } } catch {
                return ConfigurationReport(path: shelf.path, findings: [.init(.error, "\(error)")])
            }
        }
    }

    private func reloadInTurn(_ host: any ConfigurationHost, _ author: String?) throws -> ConfigurationReport
    {
        let (choice, bundle) = (choice, try shelf.requireBundle(choice.version))
        var changes = try shelf.localChanges()
        let rest = bundle.map { changes.read(over: $0, ownFile: host.ownFile) } ?? .init()
        var (plan, report) = host.examine(choice, with: changes)
        // A change that needs a restart is an error, because nobody has written half a file.
        let advice = bundle == nil ? "" : "; if the members share it, run `chappe config apply --restart`"
        report.findings += report.needsRestart.map { setting in
            let place = plan?.configuration.place(of: setting) ?? .file
            return ConfigurationReport.Finding(
                ConfigurationProblem(
                    .error, line: place.line, column: place.column,
                    "`\(setting)` has changed, which needs a restart\(advice)"))
        }
        report.findings += (rest.skipped + rest.warnings).map { .init(.warning, $0) }
        guard let author, let plan, !report.hasErrors else { return report }
        try keep(changes, over: bundle)
        state.withLock { $0.skipped = rest.skipped }
        report.isApplied = rest.skipped.isEmpty
        report.localFiles = state.withLock { $0.local?.files }
        host.adopt(plan, report: report, by: author)
        if bundle != nil { pruneUnused() }
        return report
    }

    /// The changes that remain if the node uses this bundle. Nil means its own file.
    func localChanges(following bundle: ConfigurationBundle?) throws -> LocalChanges {
        guard let bundle else { return LocalChanges() }
        var changes = try shelf.localChanges()
        changes.follow(bundle, ownFile: host?.ownFile)
        return changes
    }

    func keep(_ changes: LocalChanges, over bundle: ConfigurationBundle?) throws {
        try shelf.keep(changes)
        let local = bundle.flatMap { bundle -> (version: String, files: [String])? in
            let used = changes.applied(to: bundle, exceptOnlyFor: choice.name)
            return used == bundle
                ? nil : (ConfigurationBundle.version(of: used.octets), used.names(differingIn: bundle))
        }
        state.withLock { ($0.local, $0.recipientFiles, $0.skipped) = (local, nil, []) }
    }

    func ignoreFiles(ofTrial version: String) {
        switching.withLock { _ in
            guard let trial = shelf.bundle(version), var changes = try? shelf.localChanges() else { return }
            changes.ignore(trial: trial, ownFile: host?.ownFile)
            try? keep(changes, over: shelf.bundle(choice.version))
        }
    }

    // MARK: Revisions

    func revise(_ request: ConfigurationRevision.Request) async throws -> ConfigurationRevision {
        try await fetch(request.version)
        guard let given = shelf.bundle(request.version) else {
            throw AdminProblem(.notFound, "this node does not have that configuration")
        }
        let changes = try shelf.localChanges()
        let versions = state.withLock { $0.history }.filter { $0.canary == nil }.map(\.version)
        var revised = given
        switch request.purpose {
        case .reload:
            revised = changes.applied(to: given, exceptOnlyFor: choice.name)
        case .apply:
            // After a return to an earlier version, the cluster's files are not the newer ones.
            let hasReturned = state.withLock { $0.history }.drop { $0.version == choice.version }
                .contains { $0.version == choice.version }
            if !hasReturned, let used = shelf.bundle(choice.version) {
                revised = changes.updating(given, from: changes.applied(to: used, exceptOnlyFor: choice.name))
            }
        case .rollback:
            try await fetch(versions.first ?? "")
            let newer = versions.prefix { $0 != request.version }.lazy.compactMap(bundleOrOwnFiles)
            revised = changes.applied(to: given.withCredentials(of: newer), exceptOnlyFor: choice.name)
        }
        let files = revised.names(differingIn: given)
        return ConfigurationRevision(
            version: files.isEmpty ? request.version : try await stage(revised.octets).version, files: files,
            areCredentials: given.areCredentials(files),
            differing: shelf.bundle(choice.version)?.names(differingIn: revised).filter {
                !files.contains($0)
            } ?? [])
    }

    /// A rollback cannot carry credentials into a node's own files, and must not spread those of a trial. So it is told what
    /// would come back.
    func revivedCredentials(by version: String, with changes: LocalChanges) throws -> [String]? {
        let current = choice.version
        guard version.isEmpty || wanted?.scope != .all, let used = shelf.bundle(current),
            let next = bundleOrOwnFiles(version)
        else { return nil }
        let earlier = Set(state.withLock { $0.history }.map(\.version).drop { $0 != current })
        let revived = changes.applied(to: next).revivedCredentials(
            after: try shelf.localChanges().applied(to: used), earlier: earlier.lazy.compactMap(shelf.bundle))
        return revived.isEmpty ? nil : Array(revived.prefix(Self.namesShownMost))
    }

    private func bundleOrOwnFiles(_ version: String) -> ConfigurationBundle? {
        version.isEmpty ? host?.ownFile.flatMap { try? ConfigurationBundle(path: $0) } : shelf.bundle(version)
    }

    // MARK: Status

    static let namesShownMost = 10

    var fileProblems: [NodeStatus.Problem] {
        var problems = (host?.configuration.unusableKeys ?? []).prefix(Self.namesShownMost).map {
            NodeStatus.Problem(
                .degraded, "the node runs without a key: \($0)", advice: "correct it, then `chappe reload`")
        }
        problems += state.withLock { $0.skipped }.prefix(Self.namesShownMost).map {
            .init(.degraded, "the last reload was incomplete: \($0)")
        }
        if let files = state.withLock({ $0.local?.files }) {
            problems.append(
                .init(
                    .ok,
                    "this node has changes that the cluster's configuration lacks: \(files.joined(separator: ", "))",
                    advice: "to give them to all members, run `chappe reload` here with the operator key"))
        }
        return problems
            + changedRecipientFiles.prefix(Self.namesShownMost).map {
                .init(
                    .degraded,
                    "\($0) has changed, but the recipients of the cluster's configuration stay in use",
                    advice: "`chappe reload`")
            }
    }

    /// A node without a shared configuration reads such a file by itself, so the program that writes it may run no reload.
    private var changedRecipientFiles: [String] {
        var files = state.withLock { $0.recipientFiles }
        if files?.allSatisfy({ SmallFile($0).version == $1.version }) != true {
            files = switching.withLockIfAvailable { _ in
                let found = shelf.bundle(choice.version).flatMap {
                    try? shelf.localChanges().recipientFiles(of: $0, ownFile: host?.ownFile)
                }
                let files = (found ?? [:]).reduce(into: [String: WatchedFile]()) {
                    $0[$1.key] = (SmallFile($1.key).version, $1.value)
                }
                state.withLock { $0.recipientFiles = files }
                return files
            }
        }
        return files?.filter(\.value.isChanged).keys.sorted() ?? []
    }
}
