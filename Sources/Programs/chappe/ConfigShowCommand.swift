import AdminProtocol
import ArgumentParser
import NodeConfiguration

/// `chappe config show [FILE]`: needs no running node.
struct ConfigShowCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Print the effective settings of a configuration file, including defaults.",
        discussion: """
            The output is a valid configuration file, and contains no passwords or keys. It shows the file \
            on disk: a running node uses a changed file only after `chappe reload`. A node adapts some defaults to its \
            cores and memory limit, such as `dns.lookups` and `limits.sessions`; this shows them unadapted. \
            To save a file in which they stay automatic, use --changed.
            """)

    @OptionGroup var form: OutputOptions

    @Flag(name: .long, help: "Print only what differs from the defaults.")
    var changed = false

    @Argument(help: "Path of the configuration file.")
    var file = "/etc/chappe/chappe.yaml"

    private struct Row: Encodable {
        var name: String
        var values: [String]
        var isDefault: Bool
    }

    private struct Page: Encodable {
        var schema = AdminAPI.schema
        var path: String
        var settings: [Row]
    }

    func perform(on screen: Screen) throws -> Outcome {
        let page: SettingsInForce
        do throws(ConfigurationError) {
            page = try SettingsInForce.read(path: file, changedOnly: changed)
        } catch {
            throw Complaint(
                "\(Table.harmless(file)) cannot be used; `chappe config check` says why\n\(error)")
        }
        let rows = page.settings.map { Row(name: $0.name, values: $0.values, isDefault: $0.isDefault) }
        let lines = page.text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        try screen.answer(
            form, Page(path: file, settings: rows), rows: rows, brief: rows.map(\.name),
            page: lines.last == "" ? Array(lines.dropLast()) : lines)
        return .ok
    }
}
