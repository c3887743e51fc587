import ArgumentParser
import ConfigurationImport
import NodeConfiguration

struct ImportPostfixCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "postfix",
        abstract: "Turn Postfix's main.cf, master.cf and tables into a configuration.",
        discussion: """
            The result lets no more clients relay than Postfix did. Passwords are never printed, so logins at \
            smarthosts are taken over only with --into.
            """)

    @OptionGroup var form: OutputOptions

    @Option(
        help: ArgumentHelp(
            "Write chappe.yaml, the passwords and copies of the certificates into this directory. No file is replaced.",
            valueName: "directory"))
    var into: String?

    @Option(
        help: ArgumentHelp(
            "Look below this directory for the files that main.cf names, if they are a copy from another machine.",
            valueName: "directory"))
    var root: String?

    @Argument(
        help: "Path of main.cf, or of its directory. Default: /etc/postfix, below --root if that is given.")
    var path: String?

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            let files = PostfixFiles(path ?? (root ?? "") + "/etc/postfix", root: root)
            let (main, master) = (try SourceFile.named(files.mainPath), try files.master())
            let target = try into.map { try ImportFolder($0) }
            do {
                var result = try PostfixImport.result(
                    of: main, master: master, on: files.machine(target: target))
                result.steps += files.substitutes
                try Self.check(result.yaml)
                try target?.finish(with: result.yaml)
                return try ImportPage(result, writtenTo: target?.configurationPath).tell(form, on: screen)
            } catch {
                target?.removeCreatedFiles()
                throw error
            }
        }
    }

    private static func check(_ yaml: String) throws(Complaint) {
        do { _ = try Configuration.parse(yaml) } catch {
            let cause = error.problems.first { $0.severity == .error }?.message ?? ""
            throw Complaint("the imported configuration would not be valid: \(Table.harmless(cause))")
        }
    }
}
