import ArgumentParser
import ConfigurationImport
import Glibc
import SmallFiles

struct ImportRspamdCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "rspamd", abstract: "Turn rspamd's thresholds, weights and lists into filter settings.")

    @OptionGroup var form: OutputOptions
    @OptionGroup var options: FilterImportOptions

    @Argument(
        help: ArgumentHelp(
            "rspamd's directory, or files of its local.d and override.d. Default: /etc/rspamd.",
            valueName: "path"))
    var paths: [String] = []

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            let files = try (paths.isEmpty ? ["/etc/rspamd"] : paths).map(PostfixFiles.absolute).flatMap(
                Self.files)
            let result = try RspamdImport.result(of: files, read: SourceFile.regular)
            return try ImportPage(result).tell(form, onlyCommands: options.commands, on: screen)
        }
    }

    /// In rspamd's own directory, only the files that hold local changes.
    private static func files(at path: String) throws -> [String] {
        guard let all = try FilterFiles.inside(path) else { return [path] }
        let local = [
            "local.d", "override.d", "rspamd.conf.local", "rspamd.conf.override", "rspamd.local.lua", "lua",
        ]
        .map { "\(path)/\($0)" }.filter { all.contains($0) }
        let hasFolders = local.contains { $0.hasSuffix(".d") }
        return try (hasFolders ? local : all).flatMap { entry in
            try (FilterFiles.inside(entry) ?? [entry]).flatMap { try FilterFiles.inside($0) ?? [$0] }
        }
    }
}

struct ImportSpamAssassinCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "spamassassin",
        abstract: "Turn SpamAssassin's threshold, scores and lists into filter settings.")

    @OptionGroup var form: OutputOptions
    @OptionGroup var options: FilterImportOptions

    @Argument(
        help: ArgumentHelp(
            "Files, or directories with *.pre and *.cf files. Default: /etc/mail/spamassassin.",
            valueName: "path"))
    var paths: [String] = []

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            let files = try (paths.isEmpty ? ["/etc/mail/spamassassin"] : paths).flatMap(Self.files)
            let result = try SpamAssassinImport.result(of: files)
            return try ImportPage(result).tell(form, onlyCommands: options.commands, on: screen)
        }
    }

    private static func files(at path: String) throws -> [SourceFile] {
        guard let all = try FilterFiles.inside(path) else { return [try SourceFile.named(path)] }
        let files = all.filter { $0.hasSuffix(".pre") } + all.filter { $0.hasSuffix(".cf") }
        guard !files.isEmpty else { throw Obstacle("\(path) has no *.cf file; name the files") }
        return try files.map { try SourceFile.regular($0) }
    }
}

struct ImportPMGCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "pmg",
        abstract: "Turn the rules and scores of Proxmox Mail Gateway into filter settings.")

    @OptionGroup var form: OutputOptions
    @OptionGroup var options: FilterImportOptions

    @Argument(
        help: ArgumentHelp(
            "The output of `pmgdb dump`, and pmg.conf, custom.cf and pmg-scores.cf or their directories.",
            valueName: "path"))
    var paths: [String]

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            let result = try PMGImport.result(of: paths.flatMap(Self.files))
            return try ImportPage(result).tell(form, onlyCommands: options.commands, on: screen)
        }
    }

    /// The gateway's directories also contain keys, passwords and generated files, which the import must not read.
    private static func files(at path: String) throws -> [SourceFile] {
        guard let all = try FilterFiles.inside(path) else { return [try SourceFile.named(path)] }
        let files = ["pmg.conf", "custom.cf", "pmg-scores.cf"].map { "\(path)/\($0)" }.filter {
            all.contains($0)
        }
        guard !files.isEmpty else {
            throw Obstacle("\(path) has no pmg.conf, custom.cf or pmg-scores.cf; name the files")
        }
        return try files.map { try SourceFile.regular($0) }
    }
}

struct FilterImportOptions: ParsableArguments {
    @Flag(name: .long, help: "Print the commands for the allow and block lists instead of the configuration.")
    var commands = false
}

private enum FilterFiles {
    /// The sorted paths in a directory, without hidden ones. Nil if `path` is not a directory.
    static func inside(_ path: String) throws -> [String]? {
        var status = stat()
        guard stat(path, &status) == 0 else {
            // A broken link is reported when it is read.
            if lstat(path, &status) == 0 { return nil }
            throw Obstacle("cannot read \(path) (\(SmallFileError.system(errno: errno)))")
        }
        guard status.st_mode & S_IFMT == S_IFDIR else { return nil }
        let names: [String]
        do { names = try Folder(path).names() } catch { throw Obstacle("cannot read \(path) (\(error))") }
        guard names.count <= ImportLimits.filterFiles else {
            throw Obstacle("\(path) has more than \(ImportLimits.filterFiles) files; name those that matter")
        }
        return names.map { "\(path)/\($0)" }
    }
}
