import ArgumentParser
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
        subcommands: [
            SetupCommand.self, StatusCommand.self, QueueCommand.self, DroppedCommand.self,
            FindCommand.self, ExplainCommand.self, RouteCommand.self, ConfigCommand.self,
            ReloadCommand.self, ScoreCommand.self, RulesCommand.self, LearnCommand.self, ModelCommand.self,
            ListsCommand.self,
            RelayCommand.self, AntivirusCommand.self, AllowCommand.self, BlockCommand.self,
            QuarantineCommand.self, SourceCommand.self, DestinationCommand.self, DKIMCommand.self,
            TLSCommand.self, SuppressCommand.self,
            FiguresCommand.self,
            DrainCommand.self, UndrainCommand.self, MembersCommand.self, InitCommand.self,
            JoinLineCommand.self,
            JoinCommand.self, LeaveCommand.self, ForceLeaveCommand.self, CanStopCommand.self,
            AwaitCommand.self, CopiesCommand.self, LostCommand.self, RestartCommand.self,
            DoctorCommand.self, CoordinatorCommand.self, HostCommand.self, CampaignCommand.self,
            ReputationCommand.self,
            OperatorCommand.self, RotateLinkKeyCommand.self, AccountCommand.self,
            ObjectCommand<Kinds.Tenant>.self, ObjectCommand<Kinds.Domain>.self, ObjectCommand<Kinds.Key>.self,
            ObjectCommand<Kinds.Token>.self, ObjectCommand<Kinds.Entry>.self,
            ObjectCommand<Kinds.Webhook>.self, ObjectCommand<Kinds.Mailing>.self,
            ObjectCommand<Kinds.Source>.self, CustomersCommand.self, DelegateCommand.self, StoreCommand.self,
            SelftestCommand.self, ImportCommand.self,
            MetricsCommand.self, OpenAPICommand.self, VersionCommand.self, VerdictCommand.self,
        ])

    static func main() {
        InspectionWorker.runIfRequested()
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
