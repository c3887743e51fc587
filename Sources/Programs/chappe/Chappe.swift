import ArgumentParser
import Cryptography
import FileInspection
import Glibc
import HostSystem

/// The command-line tool for operators.
@main
struct Chappe: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chappe",
        abstract: "Control a Chappe node and its cluster.",
        discussion: """
            Exit codes: 0 success; 1 degraded, or only partly done; 2 critical, or refused; 3 the node does \
            not answer; 64 wrong usage. With --detailed-exit-codes, or CHAPPE_EXIT_CODES=detailed in the \
            environment: 4 not found; 5 internal error of the node.

            Timeouts: a frozen node (one that uses no CPU time) is reported after 5 seconds. A busy node \
            gets 5 seconds for `status` and `members`, an hour for requests that read the whole queue or \
            store, and a minute for the rest. CHAPPE_TIMEOUT (1 to 3600 seconds) replaces the 5 seconds.

            Durations are written as 90s, 15m, 1h30m, 2d or 1w. In options, a number alone means seconds.

            An order is a change for the whole cluster, signed with the operator's key that `chappe init` \
            creates.
            """,
        version: NodeVersion.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Everyday",
                subcommands: [
                    StatusCommand.self, DoctorCommand.self, FindCommand.self, ExplainCommand.self,
                    QueueCommand.self, QuarantineCommand.self, AllowCommand.self, BlockCommand.self,
                    ReloadCommand.self,
                ]),
            CommandGroup(
                name: "Setup",
                subcommands: [
                    SetupCommand.self, ImportCommand.self, ConfigCommand.self, DKIMCommand.self,
                    AccountCommand.self, RouteCommand.self, SelftestCommand.self,
                ]),
            CommandGroup(
                name: "Filter",
                subcommands: [
                    ScoreCommand.self, LearnCommand.self, RulesCommand.self, ModelCommand.self,
                    ListsCommand.self, AntivirusCommand.self, HostCommand.self, CampaignCommand.self,
                    ReputationCommand.self, RelayCommand.self, DroppedCommand.self, VerdictCommand.self,
                ]),
            CommandGroup(
                name: "Delivery",
                subcommands: [
                    DestinationCommand.self, SourceCommand.self, ObjectCommand<Kinds.Source>.self,
                    ObjectCommand<Kinds.Mailing>.self, SuppressCommand.self, TLSCommand.self,
                    FiguresCommand.self,
                ]),
            CommandGroup(
                name: "Customer",
                subcommands: [
                    ObjectCommand<Kinds.Tenant>.self, ObjectCommand<Kinds.Domain>.self,
                    ObjectCommand<Kinds.Key>.self, ObjectCommand<Kinds.Token>.self,
                    ObjectCommand<Kinds.Entry>.self, ObjectCommand<Kinds.Webhook>.self, CustomersCommand.self,
                    DelegateCommand.self, EraseCommand.self,
                ]),
            CommandGroup(
                name: "Cluster",
                subcommands: [
                    MembersCommand.self, InitCommand.self, JoinLineCommand.self, JoinCommand.self,
                    LeaveCommand.self, ForceLeaveCommand.self, CopiesCommand.self, LostCommand.self,
                    CoordinatorCommand.self, OperatorCommand.self, RotateLinkKeyCommand.self,
                ]),
            CommandGroup(
                name: "Maintenance",
                subcommands: [
                    DrainCommand.self, UndrainCommand.self, CanStopCommand.self, RestartCommand.self,
                    AwaitCommand.self, StoreCommand.self, MetricsCommand.self, OpenAPICommand.self,
                    VersionCommand.self,
                ]),
        ])

    static func main() {
        InspectionWorker.runIfRequested()
        OpenSSLLifetime.extendPastExit()
        do {
            var command = try command(for: Array(CommandLine.arguments.dropFirst()))
            try command.run()
        } catch let code as ExitCode {
            Glibc.exit(code.rawValue)
        } catch {
            exit(withError: error)
        }
    }

    /// The parser reads every command below its root, which is slow. So it starts at the command that the
    /// arguments name. Help and usage errors need the whole tree.
    static func command(for arguments: [String]) throws -> any ParsableCommand {
        var named: any ParsableCommand.Type = Self.self
        var rest = arguments[...]
        while let next = named.configuration.subcommands.first(where: { $0._commandName == rest.first }) {
            (named, rest) = (next, rest.dropFirst())
        }
        if named.configuration.subcommands.isEmpty, let command = try? named.parseAsRoot(Array(rest)),
            type(of: command) == named
        {
            return command
        }
        return try parseAsRoot(arguments)
    }
}
