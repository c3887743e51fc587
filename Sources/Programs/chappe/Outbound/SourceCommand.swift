import AdminClient
import AdminProtocol
import ArgumentParser
import ClusterInterface
import FilterValues
import MailValues
import Pacing
import SourceWatch

/// `chappe ip …`
struct SourceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ip", abstract: "Show, check, suspend and resume the source addresses of all nodes.",
        subcommands: [List.self, Show.self, Check.self, Suspend.self, Resume.self])

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "Show each source address with its node, pools and state.",
            discussion:
                "The counts are recipients since 00:00 UTC, from all nodes and tenants. --tenant shows the addresses of the "
                + "pools that the tenant and its domains use.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var owner: TenantOption

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            var overview = try client.get(Routes.sources)
            if let tenant = owner.tenant {
                overview.addresses = try client.sources(ofTenant: tenant, in: overview)
            }
            try screen.answer(
                form, overview, rows: overview.addresses, brief: overview.addresses.map(\.address),
                page: SourcePage.list(overview, form, now: screen.now))
            return .ok
        }
    }

    struct Show: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show where an address is or was listed, who blocks it, and what it has sent.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "An address from `chappe ip ls`.") var address: IPAddress

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let row = try client.source(address)
            try screen.answer(
                form, row, brief: [row.state.rawValue], page: SourcePage.details(row, now: screen.now))
            return .ok
        }
    }

    struct Check: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Look up an address in the watched lists now, and check its reverse DNS name.",
            discussion: "Exits with 1 if there is a problem, or if a check gave no result.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "Any IP address; it need not be configured yet.") var address: IPAddress

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let address = try client.publicForm(of: address)
            let check = try client.get(Routes.checkSource, query: [("address", address.description)])
            var table = Table([("CHECK", .left), ("RESULT", .left), ("DETAIL", .left)])
            for line in check.lines { table.add([line.check, line.result.rawValue, line.detail]) }
            try screen.answer(form, check, rows: check.lines, page: form.lines(table))
            return check.lines.allSatisfy { $0.result == .ok } ? .ok : .partial
        }
    }

    struct Suspend: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Stop sending from an address on all nodes. Its mail moves to the pool's other addresses.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var order: AddEntryOptions
        @Argument(help: "Addresses from `chappe ip ls`.") var addresses: [IPAddress]
        @Option(
            name: [.long, .customLong("dest")],
            help:
                "Only for this provider: a name from `delivery.providers`, or else the destination's first MX host."
        )
        var provider: String?

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let texts = try addresses.map { given in
                let address = try client.source(given).address
                guard let order = SourceOrder("suspend \(address) \(provider ?? "")") else {
                    throw Complaint("--provider expects one name without spaces", .usage)
                }
                return order.description
            }
            if let provider, let inUse = try? client.get(Routes.destinations).rows,
                !inUse.contains(where: { $0.provider == provider.lowercased() })
            {
                screen.warn(
                    Table.harmless(
                        "chappe: this node sends nothing to a provider named \(provider) now. Check the name: it is one from "
                            + "`delivery.providers` or the first MX host, not the recipient's domain."))
            }
            return try order.add(texts, to: .sourceAddresses, form, with: client, on: screen) {
                "\(SourceOrder($0)?.address.description ?? "") is suspended"
                    + (provider.map { " at \($0)" } ?? "")
            }
        }
    }

    struct Resume: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "End the suspensions of an address, and the effect of an earlier --force.",
            discussion:
                "An address that is listed, or that a provider blocks, returns by itself when that ends.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var order: LiftEntryOptions
        @Argument(help: "An address from `chappe ip ls`.") var address: IPAddress
        @Option(name: [.long, .customLong("dest")], help: "End only the suspension for this provider.")
        var provider: String?
        @Flag(help: "Also use the address at its full weight while it is listed or blocked.") var force =
            false
        @Option(name: .customLong("for"), help: "How long --force applies.") var lifetime = Span(
            seconds: 3600)

        private func only(_ address: IPAddress) -> SourceOrder? {
            provider.flatMap { SourceOrder("suspend \(address) \($0)") }
        }

        func validate() throws {
            guard let provider else { return }
            if force { throw ValidationError("--force applies to all providers; leave out --provider.") }
            if only(address) == nil || provider.allSatisfy(\.isWhitespace) {
                throw ValidationError("--provider expects one name, such as google or mx.example.net.")
            }
        }

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let address = try client.publicForm(of: address)
            let use = SourceOrder.use(address)
            let ending = try client.entries(in: .sourceAddresses).map(\.text).filter { text in
                guard let given = SourceOrder(text), given.address == address else { return false }
                return given == only(address) ?? given && !(force && given == use)
            }
            guard force || !ending.isEmpty else { throw try nothingToEnd(client) }
            var outcome = Outcome.ok
            if !ending.isEmpty {
                outcome = try order.lift(ending, from: .sourceAddresses, form, with: client, on: screen) {
                    "`\($0)` has ended"
                }
            }
            guard force, outcome == .ok || outcome == .partial else { return outcome }
            _ = try client.source(address)
            let answer = try OrderSender(order.key, client, now: screen.now).entries(
                [use.description], in: .sourceAddresses, isLifted: false, reason: order.reason,
                lifetime: lifetime)
            return try OrderPage.tell(
                "\(address) is used for \(lifetime), also if it is listed or blocked", answer, form,
                on: screen)
        }

        private func nothingToEnd(_ client: AdminClient) throws -> Complaint {
            let row = try client.source(address)
            let isOut = row.state == .listed || row.state == .returning || !row.notFor.isEmpty
            let advice =
                isOut ? "; `chappe ip show \(address)` shows what limits it, and --force overrides that" : ""
            return Complaint("\(address) has no such suspension\(advice)", .notFound)
        }
    }
}

extension IPAddress: ExpressibleByArgument {
    package init?(argument: String) { self.init(argument) }
}

extension AdminClient {
    func sources(ofTenant name: String, in overview: SourceOverview) throws -> [SourceRow] {
        let pools = try pools(ofTenant: name, among: Set(overview.addresses.flatMap(\.pools.keys)))
        return overview.addresses.filter { !pools.isDisjoint(with: $0.pools.keys) }
    }

    fileprivate func source(_ address: IPAddress) throws -> SourceRow {
        guard let row = try row(naming: address) else {
            throw Complaint("\(address) is not in `outbound.addresses`; see `chappe ip ls`", .notFound)
        }
        return row
    }

    fileprivate func publicForm(of address: IPAddress) throws -> IPAddress {
        try row(naming: address).flatMap { IPAddress($0.address) } ?? address
    }

    /// A local address stands for its public one.
    private func row(naming address: IPAddress) throws -> SourceRow? {
        let (rows, name) = (try get(Routes.sources).addresses, address.description)
        if let row = rows.first(where: { $0.address == name }) { return row }
        let behind = rows.filter { $0.local == name }
        guard behind.count < 2 else {
            let names = behind.map(\.address).joined(separator: ", ")
            throw Complaint("\(address) is the local address of \(names); name one of these", .usage)
        }
        return behind.first
    }
}
