import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerService

/// `chappe erase`
struct EraseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erase", abstract: "Erase the data of an address or a removed tenant on all members.",
        discussion:
            "The mail is kept as dropped mail for 7 days; the rest cannot be undone. runbooks/erase.md lists what erasing cannot reach.",
        subcommands: [Address.self, Tenant.self, Status.self])

    struct Address: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Erase the mail from and to an address, and its history. It stays suppressed if it was."
        )

        @OptionGroup var node: NodeOptions
        @Argument(help: "The mail address.") var address: String
        @OptionGroup var owner: TenantOption
        @OptionGroup var options: Options

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let scope = owner.tenant.map { "within the tenant \($0)" } ?? "for all owners"
            return try options.erase(
                "the mail from and to \(address) and its history, \(scope)",
                ErasureRequest(address: address, tenant: owner.tenant), Routes.eraseAddress, client, screen)
        }
    }

    struct Tenant: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Erase the mail, history, usage, lessons and suppressions of a removed tenant.")

        @OptionGroup var node: NodeOptions
        @Argument(help: "The name that the tenant had.") var name: String
        @OptionGroup var options: Options

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try options.erase(
                "the mail, history, usage, lessons and suppressions of \(name)",
                ErasureRequest(address: nil, tenant: name), Routes.eraseTenant, client, screen)
        }
    }

    struct Status: NodeCommand {
        static let configuration = CommandConfiguration(abstract: "Show which members have finished erasing.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try client.get(Routes.erasures).show(form, on: screen)
        }
    }

    struct Options: ParsableArguments {
        @OptionGroup var form: OutputOptions
        @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String?
        @Flag(name: .long, help: "Show what would be erased, and change nothing.") var dryRun = false
        @Flag(name: [.customShort("y"), .long], help: "Do not ask for confirmation.") var yes = false

        func erase(
            _ what: String, _ subject: ErasureRequest, _ route: AdminRoute<ErasureRequest, ErasureReport>,
            _ client: AdminClient, _ screen: Screen
        ) throws -> Outcome {
            var request = subject
            if !dryRun { request.reason = try Reason.checked(reason ?? "") }
            if dryRun || !yes {
                request.dryRun = true
                let preview = try client.send(request, to: route)
                let count = preview.members.values.reduce(0) { $0 + ($1.messages ?? 0) }
                let plan = Table.harmless("erase \(what) (stored messages: \(count))")
                preview.warnOfRest(on: screen)
                let outcome = screen.outcome(
                    unanswered: preview.unanswered, then: "; its mail is not counted")
                if dryRun {
                    try screen.answer(form, preview, brief: ["\(count)"], page: ["would \(plan)"])
                    return outcome
                }
                try screen.requireConfirmation(to: plan)
            }
            request.dryRun = nil
            return try client.send(request, to: route).show(form, on: screen)
        }
    }
}

extension ErasureReport {
    fileprivate func show(_ form: OutputOptions, on screen: Screen) throws -> Outcome {
        let lines = members.sorted { $0.key < $1.key }.map { name, member in
            let kinds = member.remaining.map { "\($0) (\($1))" }.sorted().joined(separator: ", ")
            let state = member.isDone ? "done" : "still erasing; see `chappe erase status`"
            return Table.harmless(
                "\(name): \(state)\(kinds.isEmpty ? "" : "; erased addresses remain in \(kinds)")")
        }
        try screen.answer(form, self, page: lines)
        warnOfRest(on: screen)
        let outcome = screen.outcome(unanswered: unanswered, then: "; it erases when it returns")
        return objects.isEmpty && members.values.allSatisfy(\.isDone) ? outcome : .partial
    }

    fileprivate func warnOfRest(on screen: Screen) {
        if let warning { screen.warn(Table.harmless("warning: \(warning)")) }
        for object in objects {
            screen.warn(Table.harmless("chappe: the \(object) names the address; change it, and erase again"))
        }
    }
}
