import AdminClient
import AdminProtocol
import ArgumentParser
import ClusterInterface
import FilterService
import FilterValues
import VirusProtocols
import VirusScanning

/// `chappe av …`
struct AntivirusCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "av",
        abstract: "Check the virus scanners, update their database, or ignore a signature.",
        subcommands: [Status.self, Update.self, Ignore.self, Unignore.self])

    struct Status: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the virus scanners of all nodes and the age of their databases.",
            discussion: "Exits with 1 if there is a problem, and with 2 if it stops mail.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let status = try client.get(Routes.antivirus)
            let titles = [
                "NODE", "ENGINE", "MODE", "SERVER", "STATE", "VERSION", "DATABASE", "AGE", "SCANS", "FAILED",
            ]
            var table = Table(titles.map { ($0, titles.suffix(3).contains($0) ? .right : .left) })
            var notes = status.ignored.map { "ignored signature: \($0)" }
            for member in status.members {
                for server in member.servers {
                    let age = server.databaseDate.map { Wording.age(of: $0, now: screen.now) }
                    table.add([
                        member.name, server.engine, server.mode, server.address, server.state,
                        server.version ?? "-",
                        server.database ?? "-", age ?? "-", "\(server.scans)", "\(server.failedScans)",
                    ])
                }
                for problem in member.problems {
                    notes += ["\(member.name): \(problem.what)", "  \(problem.advice ?? "")"]
                }
                if member.servers.isEmpty, member.problems.isEmpty {
                    notes.append(
                        "\(member.name) does not scan for viruses: see filter.mode and filter.viruses.engines"
                    )
                }
            }
            let health = status.members.flatMap(\.problems).map(\.severity).max() ?? .ok
            let rows = status.members.allSatisfy(\.servers.isEmpty) ? [] : form.lines(table)
            try screen.answer(
                form, status, rows: status.members, brief: [health.rawValue],
                page: rows + notes.map(Table.harmless))
            return health.outcome
        }
    }

    struct Update: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Download ClamAV's database on one node and copy it to the others.",
            discussion:
                "Needs filter.viruses.update.directory. Public mirrors ban clients that download too often.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let update = try client.longRunning.send(NoBody(), to: Routes.updateAntivirus)
            let lines = update.members.map {
                "\($0.name): \($0.isUpdated ? "" : "not updated: ")\($0.detail)"
            }
            try screen.answer(form, update, rows: update.members, page: lines.map(Table.harmless))
            return update.members.allSatisfy(\.isUpdated) ? .ok : .partial
        }
    }

    struct Ignore: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Ignore a false signature on all nodes, and release the mail that it put in quarantine.",
            discussion:
                "To list that mail first: chappe quarantine ls --signature NAME")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var order: AddEntryOptions
        @Argument(help: "Exact name of the signature, as `chappe explain` prints it.") var signature: String
        @Flag(name: .long, help: "Do not release any mail.") var keepQuarantined = false
        @Flag(name: .shortAndLong, help: "Do not ask before releasing more than 100 messages.") var yes =
            false

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let name = Signature(signature).name
            guard !name.isEmpty, !name.contains("*") else {
                throw Complaint("give the exact name of one signature; patterns are not supported", .usage)
            }
            let outcome = try order.add([name], to: .ignoredSignatures, form, with: client, on: screen) {
                "\($0) is ignored"
            }
            guard !keepQuarantined, outcome == .ok || outcome == .partial else { return outcome }
            return try release(name, client, on: screen) == .ok ? outcome : .partial
        }

        private func release(_ name: String, _ client: AdminClient, on screen: Screen) throws -> Outcome {
            // Output for scripts is that of the order alone.
            let isQuiet = form.quiet || !form.isTable
            var words = ["--signature=\(name)", "--allow-dangerous", "--reason=\(order.reason)"]
            if yes { words.append("--yes") }
            if isQuiet { words.append("--quiet") }
            do {
                return try QuarantineCommand.Release.parse(words).perform(with: client, on: screen)
            } catch let complaint as Complaint where complaint.outcome == .notFound {
                if !isQuiet { screen.say("no mail is in quarantine for this signature alone") }
                return .ok
            }
        }
    }

    struct Unignore: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Use an ignored signature again on all nodes.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var order: LiftEntryOptions
        @Argument(help: "Names, as `chappe av status` lists them.") var signatures: [String]

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let names = signatures.map { Signature($0).name }
            return try order.lift(names, from: .ignoredSignatures, form, with: client, on: screen) {
                "\($0) is no longer ignored"
            }
        }
    }
}
