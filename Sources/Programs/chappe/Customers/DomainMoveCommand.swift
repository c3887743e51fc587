import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects

/// `chappe domain move`
struct DomainMoveCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "move",
        abstract: "Give a domain to another tenant, with its alias domains, accounts and keys.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "The domain.") var name: String
    @Option(name: .long, help: "The new tenant, or '' for the provider.") var to: String
    @Flag(
        name: .long,
        help: "Deliver earlier mail instead of holding it, and keep quarantined mail and suppressions.")
    var sameCustomer = false
    @Option(name: .long, help: "Reason, recorded with the change.") var reason: String?

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let body = try client.send(
            DomainMove(to: to, sameCustomer: sameCustomer), to: Routes.moveDomain, name,
            query: [("reason", reason ?? "")])
        try screen.answer(
            form, body,
            page: [Table.harmless("domain \(name) belongs to \(body.text("tenant") ?? "the provider")")])
        if let warning = body.text("warning") { screen.warn(Table.harmless("warning: \(warning)")) }
        return .ok
    }
}
