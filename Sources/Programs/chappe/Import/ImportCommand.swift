import ArgumentParser
import ConfigurationImport

/// `chappe import …`: needs no running node.
struct ImportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Turn the settings of another mail server or spam filter into a configuration.",
        discussion: """
            The configuration goes to standard output. Standard error gets a list of the settings that were taken \
            over and of those that were not, each with the reason; --quiet omits it. With -o json, one document \
            contains both. Exits 0 if there is a configuration, and 2 otherwise. See runbooks/import.md.
            """,
        subcommands: [
            ImportPostfixCommand.self, ImportKumoCommand.self, ImportPowerMTACommand.self,
            ImportRspamdCommand.self, ImportSpamAssassinCommand.self, ImportPMGCommand.self,
        ])
}

struct ImportKumoCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "kumomta", abstract: "Turn KumoMTA's shaping files into limits for providers.")

    @OptionGroup var form: OutputOptions

    @Argument(
        help: ArgumentHelp(
            "Shaping files in TOML, in the order in which KumoMTA loads them.", valueName: "file"))
    var files: [String]

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            try ImportPage(KumoImport.result(of: files.map(SourceFile.named))).tell(form, on: screen)
        }
    }
}

struct ImportPowerMTACommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "powermta",
        abstract: "Turn PowerMTA's domain limits and reply patterns into limits for providers.")

    @OptionGroup var form: OutputOptions

    @Argument(
        help: ArgumentHelp("The configuration file, and the files that it includes.", valueName: "file"))
    var files: [String]

    func perform(on screen: Screen) throws -> Outcome {
        try ImportPage.reporting {
            try ImportPage(PowerMTAImport.result(of: files.map(SourceFile.named))).tell(form, on: screen)
        }
    }
}
