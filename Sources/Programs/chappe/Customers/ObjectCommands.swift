import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects

/// Names a kind of object as a type, because ArgumentParser tells commands apart by their types.
protocol KindName: SendableMetatype { static var kind: ObjectKind { get } }

enum Kinds {
    enum Tenant: KindName { static let kind = ObjectKind.tenant }
    enum Source: KindName { static let kind = ObjectKind.source }
    enum Domain: KindName { static let kind = ObjectKind.domain }
    enum Account: KindName { static let kind = ObjectKind.account }
    enum Key: KindName { static let kind = ObjectKind.key }
    enum Token: KindName { static let kind = ObjectKind.token }
    enum Entry: KindName { static let kind = ObjectKind.entry }
    enum Webhook: KindName { static let kind = ObjectKind.webhook }
    enum Mailing: KindName { static let kind = ObjectKind.mailing }
}

/// `chappe domain …`, and the same for the other kinds.
struct ObjectCommand<Name: KindName>: ParsableCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: Name.kind.rawValue,
            abstract:
                "Add, change, list and remove the \(Name.kind.outline.path.replacing("-", with: " ")) of the cluster.",
            discussion: Name.kind.outline.summary + " A change needs no reload; see runbooks/customers.md.",
            subcommands: [
                ObjectAddCommand<Name>.self, ObjectSetCommand<Name>.self, ObjectRemoveCommand<Name>.self,
                ObjectListCommand<Name>.self, ObjectShowCommand<Name>.self,
            ] + (Name.kind == .domain ? [DomainMoveCommand.self] : []))
    }
}

protocol KindCommand: ReportingCommand {
    associatedtype Name: KindName
    var options: ObjectOptions { get }
    func perform(_ access: ObjectAccess) throws -> Outcome
}

extension KindCommand {
    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        try perform(
            ObjectAccess(kind: Name.kind, options: options, form: form, client: client, screen: screen))
    }
}

struct ObjectAddCommand<Name: KindName>: KindCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "add", abstract: "Add one \(Name.kind.rawValue).", discussion: Name.kind.help)
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var options: ObjectOptions
    @Argument(help: Name.kind.nameHelp) var name: String
    @Argument(help: "FIELD=VALUE") var fields: [String] = []

    func perform(_ access: ObjectAccess) throws -> Outcome { try access.write(name, fields, isNew: true) }
}

struct ObjectSetCommand<Name: KindName>: KindCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "set", abstract: "Change fields of one \(Name.kind.rawValue) of the cluster.",
            discussion: Name.kind.help)
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var options: ObjectOptions
    @Argument(help: Name.kind.nameHelp) var name: String
    @Argument(help: "FIELD=VALUE. For a list, also FIELD+=VALUE and FIELD-=VALUE.") var fields: [String]

    func perform(_ access: ObjectAccess) throws -> Outcome { try access.write(name, fields, isNew: false) }
}

struct ObjectRemoveCommand<Name: KindName>: KindCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(commandName: "rm", abstract: "Remove one \(Name.kind.rawValue).")
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var options: ObjectOptions
    @Argument(help: Name.kind.nameHelp) var name: String
    @Flag(name: .long, help: Name.kind.hasParts ? "Also remove the objects that belong to it." : .private)
    var all = false

    func perform(_ access: ObjectAccess) throws -> Outcome { try access.remove(name, all: all) }
}

struct ObjectListCommand<Name: KindName>: KindCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(commandName: "ls", abstract: "List the \(Name.kind.outline.path).")
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var options: ObjectOptions
    @Argument(help: "Only names that contain this text.") var match: String?
    @Option(help: "List the stored objects, those of the configuration, or all.") var origin = OriginChoice
        .all

    func perform(_ access: ObjectAccess) throws -> Outcome {
        guard Name.kind == .source, let tenant = options.tenant else {
            return try access.list(matching: match, from: origin)
        }
        return try access.listSources(usedBy: tenant, matching: match, from: origin)
    }
}

struct ObjectShowCommand<Name: KindName>: KindCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(commandName: "show", abstract: "Show one \(Name.kind.rawValue).")
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var options: ObjectOptions
    @Argument(help: Name.kind.nameHelp) var name: String

    func perform(_ access: ObjectAccess) throws -> Outcome { try access.show(name) }
}

extension ObjectKind {
    fileprivate var nameHelp: ArgumentHelp { ArgumentHelp("The name: \(outline.naming).") }

    fileprivate var help: String {
        let fields = outline.fields.filter { $0.access != .shown }.map { field in
            let usual: String =
                switch field.form {
                case .text: "TEXT"
                case .number: "NUMBER"
                case .flag: "true|false"
                case .list: "A,B"
                case .table: "NAME:TARGET,TARGET"
                }
            return
                "\(field.name)=\(field.choices?.joined(separator: field.form == .list ? "," : "|") ?? usual)\n    \(field.help)"
        }
        return
            ([
                "An empty value removes a field. FIELD=@FILE reads the value from a file, and FIELD=@- from standard input.\n"
            ] + fields)
            .joined(separator: "\n")
    }
}
