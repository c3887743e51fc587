import FoundationEssentials
import HostSystem

/// What was changed on this machine in the files of the cluster's configuration (decision 41).
///
/// A machine's copy of a file may be older than the cluster's. So the node records each copy, and a reload takes only what has
/// changed in it since.
package struct LocalChanges: Codable, Sendable, Equatable {
    /// What a reload has not taken, in sentences for the operator.
    package struct Rest: Sendable, Equatable {
        /// Changes that are not in effect.
        package var skipped: [String] = []
        package var warnings: [String] = []

        package init() {}
    }

    private struct Seen: Codable, Sendable, Equatable {
        var content: FileEdit.Base
        /// The node has used this content, so any other content in the cluster is newer.
        var wasUsed: Bool
    }

    /// The changes in use that the cluster's version does not have, by the name in the bundle.
    private var edits: [String: FileEdit] = [:]
    /// By absolute path.
    private var seen: [String: Seen] = [:]
    private var seenSettings: [String: String] = [:]
    private var directories: [String: UInt64] = [:]
    /// The digest of the cluster's settings when `seenSettings` was recorded.
    private var sharedSettings = ""
    /// What the last `config pull` has written to a directory that the node does not read yet, by absolute path.
    private var pulled: [String: Seen]?

    package init() {}

    /// The bundle as this node uses it. Where the cluster has changed the same thing since, its change wins.
    ///
    /// - Parameter node: Leave out the files that only this node reads.
    package func applied(
        to bundle: ConfigurationBundle, exceptOnlyFor node: String? = nil
    ) -> ConfigurationBundle {
        guard !edits.isEmpty else { return bundle }
        var result = bundle
        let roles = FileRoles(bundle)
        for (name, edit) in edits where bundle.inputs[name] != nil || roles[name] != .other {
            if let node, roles.isOnly(for: node, name) { continue }
            let isReplaced =
                roles[name] == .certificate
                && roles.group(of: name).contains {
                    edits[$0]?.conflicts(with: bundle.inputs[$0] ?? [:]) == true
                }
            guard !isReplaced else { continue }
            result.inputs[name] = edit.applied(to: bundle.inputs[name] ?? [:], roles[name], overrides: false)
        }
        return result
    }

    // MARK: A new version

    /// Call it when the node begins to use a bundle. It drops the changes that the bundle contains.
    package mutating func follow(_ bundle: ConfigurationBundle, ownFile: String?) {
        let copies = LocalCopies(of: bundle, ownFile: ownFile)
        var used = applied(to: bundle)
        let (former, identities) = (exchange(&seen, with: [:]), copies.identities)
        for copy in copies.all {
            seen[copy.path] =
                identities[copy.directory] == directories[copy.directory] ? former[copy.path] : nil
            if let last = pulled?.removeValue(forKey: WorkingCopy.resolved(copy.path)) {
                seen[copy.path] = last
            }
            let (content, shared) = (try? copy.read(), bundle.inputs[copy.name] ?? [:])
            // `chappe account` always writes a comment. An empty file comes from a new installation.
            if seen[copy.path] == nil || copy.kind == .accounts && content?[""]?.isEmpty == true {
                // An unreadable copy may be old, so it gets its record when it can be read.
                seen[copy.path] = content.map { Seen(content: .init($0, copy.kind), wasUsed: $0 == shared) }
            } else if let edit = content.flatMap({ edit(of: copy, $0) }),
                edit.applied(to: shared, copy.kind, overrides: true) == shared
            {
                take(edit, of: copy, into: &used)
            } else if content == shared {
                seen[copy.path]?.wasUsed = true
            }
        }
        let settings = LocalCopies.digest(ofSettings: bundle.text)
        let isSame = settings == sharedSettings && identities == directories
        seenSettings = copies.settings.merging(isSame ? seenSettings : [:]) { $1 }
        (directories, sharedSettings) = (identities, settings)
        record(used, over: bundle)
    }

    /// The files of a trial on another member are meant for that member alone.
    package mutating func ignore(trial bundle: ConfigurationBundle, ownFile: String?) {
        for copy in LocalCopies(of: bundle, ownFile: ownFile).all where !copy.kind.isCredential {
            guard let content = try? copy.read(), content == bundle.inputs[copy.name] else { continue }
            seen[copy.path]?.content = .init(content, copy.kind)
        }
    }

    /// A bundle that was read from this machine, with the changes that other members have made to its credentials.
    package func updating(_ read: ConfigurationBundle, from used: ConfigurationBundle) -> ConfigurationBundle
    {
        var result = read
        let (roles, directory) = (FileRoles(read), Configuration.directory(of: read.path))
        for use in roles.uses where use.kind.isCredential {
            let edits = use.names.compactMap { name -> (name: String, edit: FileEdit)? in
                let path = "\(directory)/\(name)"
                guard let last = pulled?[WorkingCopy.resolved(path)] ?? seen[path], last.wasUsed else {
                    return nil
                }
                return (name, FileEdit(base: last.content, result: read.inputs[name] ?? [:]))
            }
            let isUnchanged = edits.count { $1.base.digests == $1.result.digests } == use.names.count
            for (name, edit) in edits where use.kind != .certificate || isUnchanged {
                guard let newer = used.inputs[name] else { continue }
                result.inputs[name] = edit.applied(to: newer, use.kind, overrides: true)
            }
        }
        return result
    }

    /// The files beside `path` are now those in use. Later changes are measured against them.
    package mutating func notePull(of bundle: ConfigurationBundle, to path: String, ownFile: String?) {
        let (used, copies) = (applied(to: bundle), LocalCopies(of: bundle, ownFile: ownFile))
        let (directory, roles) = (WorkingCopy.resolved(Configuration.directory(of: path)), FileRoles(bundle))
        let known = copies.all.filter { WorkingCopy.resolved($0.directory) == directory }
        for copy in known { note(used.inputs[copy.name] ?? [:], in: copy) }
        seenSettings.merge(
            copies.settings.filter { WorkingCopy.resolved($0.key) == WorkingCopy.resolved(path) }
        ) { $1 }
        guard known.isEmpty else { return }
        pulled = [:]
        for (name, input) in used.inputs where roles[name].isCredential {
            pulled?["\(directory)/\(name)"] = Seen(content: .init(input, roles[name]), wasUsed: true)
        }
    }

    // MARK: A reload

    /// Adds what has changed in this machine's files.
    package mutating func read(
        over bundle: ConfigurationBundle, ownFile: String?, onlyCredentials: Bool = false
    ) -> Rest {
        let copies = LocalCopies(of: bundle, ownFile: ownFile)
        var (used, rest) = (applied(to: bundle), Rest())
        takeCertificates(from: copies, FileRoles(bundle), into: &used)
        for copy in copies.all where copy.kind.isCredential || !onlyCredentials {
            do { try read(copy, into: &used, &rest) } catch {
                rest.skipped.append(
                    "the user \(Privileges.userName) cannot read \(copy.path) (\(error)), so a change in it has no effect; "
                        + "give the file to that user")
            }
        }
        for (path, digest) in copies.settings.sorted(by: <) where digest != sharedSettings {
            guard let last = seenSettings[path], last != digest else { continue }
            rest.skipped.append(
                "\(path) has changed, but the node uses the cluster's settings; run `chappe config apply \(path)`"
            )
        }
        if let path = copies.ignored {
            rest.warnings.append(
                "the node does not read the directory of \(path); a change there needs `chappe config apply`")
        }
        record(used, over: bundle)
        return rest
    }

    /// Whether the settings in a file, or the tables that they share with the bundle, were edited since the node recorded them.
    ///
    /// Nil if the node has no record of that file.
    func isEdited(_ path: String, over bundle: ConfigurationBundle) -> Bool? {
        guard
            let (known, last) = seenSettings.first(where: {
                WorkingCopy.resolved($0.key) == WorkingCopy.resolved(path)
            })
        else { return nil }
        let (copies, directory) = (
            LocalCopies(of: bundle, ownFile: known), Configuration.directory(of: known)
        )
        guard let text = try? Configuration.text(path: known, files: .system) else { return nil }
        let digest = LocalCopies.digest(ofSettings: text)
        let shared = bundle.texts(inPlaceOf: (known, text), ownFile: known).map(
            LocalCopies.digest(ofSettings:))
        guard shared.contains(digest) else { return digest != last }
        return copies.all.contains { copy in
            copy.directory == directory && !copy.kind.isCredential
                && (try? copy.read()).flatMap { edit(of: copy, $0) } != nil
        }
    }

    /// The lists of recipients on this machine, each with whether it has a change that the node does not use.
    package func recipientFiles(of bundle: ConfigurationBundle, ownFile: String?) -> [String: Bool] {
        LocalCopies(of: bundle, ownFile: ownFile).all.filter { $0.kind == .recipients }.reduce(into: [:]) {
            all, copy in
            all[copy.path] = (try? copy.read()).flatMap { edit(of: copy, $0) } != nil
        }
    }

    private mutating func read(
        _ copy: LocalCopies.Copy, into used: inout ConfigurationBundle, _ rest: inout Rest
    ) throws {
        let (content, current) = (try copy.read(), used.inputs[copy.name] ?? [:])
        let advice = "to use this copy, run `chappe config apply\(copy.kind.isCredential ? " --exact" : "")`"
        if seen[copy.path] == nil {
            seen[copy.path] = Seen(content: .init(content, copy.kind), wasUsed: content == current)
        }
        guard let edit = edit(of: copy, content) else {
            if content != current, content.values.contains(where: { !$0.isEmpty }) {
                rest.warnings.append(
                    "\(copy.path) has no new change, and the cluster's version differs; \(advice)")
            }
            return
        }
        guard copy.kind.isCredential || !edit.conflicts(with: current) else {
            return rest.skipped.append(
                "\(copy.path) has changed, but it differed from the cluster's version before; \(advice)")
        }
        take(edit, of: copy, into: &used)
    }

    /// A renewal may keep this machine's key, while the cluster has another. So both files are taken together.
    private func takeCertificates(
        from copies: LocalCopies, _ roles: FileRoles, into used: inout ConfigurationBundle
    ) {
        for copy in copies.all where copy.kind == .certificate {
            guard let content = try? copy.read(), edit(of: copy, content) != nil else { continue }
            for name in roles.group(of: copy.name) {
                if let own = try? ConfigurationBundle.input(at: "\(copy.directory)/\(name)") {
                    used.inputs[name] = own
                }
            }
        }
    }

    /// Later changes of the copy are measured against this content.
    mutating func note(_ content: ConfigurationBundle.Input, in copy: LocalCopies.Copy) {
        seen[copy.path] = Seen(content: .init(content, copy.kind), wasUsed: true)
    }

    /// Nil if it has not changed. A member needs no copy, so a missing one is no change.
    private func edit(of copy: LocalCopies.Copy, _ content: ConfigurationBundle.Input) -> FileEdit? {
        guard let base = seen[copy.path]?.content, base.digests != content.digests,
            ConfigurationFiles.system.inspect(copy.path) != nil
        else { return nil }
        return FileEdit(base: base, result: content)
    }

    private mutating func take(
        _ edit: FileEdit, of copy: LocalCopies.Copy, into used: inout ConfigurationBundle
    ) {
        used.inputs[copy.name] = edit.applied(to: used.inputs[copy.name] ?? [:], copy.kind, overrides: true)
        note(edit.result, in: copy)
    }

    private mutating func record(_ used: ConfigurationBundle, over bundle: ConfigurationBundle) {
        let roles = FileRoles(bundle)
        for (name, content) in used.inputs {
            let isChanged = roles.group(of: name).contains {
                used.inputs[$0] ?? [:] != bundle.inputs[$0] ?? [:]
            }
            edits[name] =
                isChanged
                ? FileEdit(base: .init(bundle.inputs[name] ?? [:], roles[name]), result: content) : nil
        }
    }
}
