import ArgumentParser
import Cryptography
import MailAuthentication
import NodeConfiguration

/// `chappe dkim …`: manages the key files and, while the node runs, its stored keys.
struct DKIMCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dkim", abstract: "Create, list, check and replace the keys that sign outgoing mail.",
        discussion:
            "The commands also find the stored keys of a running node. After a change of key files, run `chappe reload`. Without `chappe config apply`, each member needs a copy of the keys and a reload.",
        subcommands: [New.self, List.self, Check.self, Rotate.self])

    private static let reloadAdvice =
        "run `chappe reload`. Members without a shared configuration need a copy of the keys."

    struct New: ScreenCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a key for a domain, and print its DNS record.")

        @OptionGroup var source: DKIMKeys.Options
        @OptionGroup var form: OutputOptions
        @Argument(help: "The domain in From. The key also signs for its subdomains.") var domain: String
        @Option(help: "Many receivers ignore ed25519, so use it only beside an RSA key.")
        var algorithm = SigningKey.Algorithm.rsa
        @Option(help: "Name of the key in DNS. Default: algorithm, date and a hash of the key.") var selector:
            String?

        func perform(on screen: Screen) throws -> Outcome {
            let keys = try DKIMKeys(source, domain: domain, mayBeEmpty: true, willChange: true, on: screen)
            if let same = keys.entries.first(where: { $0.use == .active && $0.key.key.algorithm == algorithm }
            ) {
                throw Complaint(
                    "\(same.path ?? same.key.recordName) already signs for this domain; to replace it, run `chappe dkim rotate \(domain)`"
                )
            }
            let entry = try keys.create(algorithm, selector: selector, as: .active, now: screen.now)
            let check = "`chappe dkim check \(entry.key.domain)`"
            let advice =
                entry.path == nil
                ? "The key signs already; run \(check)." : "When \(check) passes, \(reloadAdvice)"
            try DKIMKeys.showRecords([entry], form, then: advice, on: screen)
            return .ok
        }
    }

    struct List: ScreenCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the keys. `-o wide` adds their DNS records.")

        @OptionGroup var source: DKIMKeys.Options
        @OptionGroup var form: OutputOptions
        @OptionGroup var owner: TenantOption
        @Argument(help: "Only this domain.") var domain: String?

        func perform(on screen: Screen) throws -> Outcome {
            let keys = try DKIMKeys(
                source, domain: domain, tenant: owner.tenant, mayBeEmpty: domain == nil, on: screen)
            var table = Table(
                ["DOMAIN", "SELECTOR", "KEY", "USE", form.output == .wide ? "RECORD" : "FILE"].map {
                    ($0, .left)
                })
            let rows = keys.entries.map { DKIMKeys.Row($0) }
            for row in rows {
                let size = row.bits.map { "-\($0)" } ?? ""
                table.add([
                    row.domain, row.selector, row.algorithm + size, row.use,
                    form.output == .wide ? row.record : row.file ?? "(stored)",
                ])
            }
            try screen.answer(
                form, DKIMKeys.Document(keys: rows), rows: rows, brief: rows.map(\.name),
                page: rows.isEmpty
                    ? ["there is no key; run `chappe dkim new DOMAIN`"]
                    : form.lines(table))
            return keys.hasProblems ? .partial : .ok
        }
    }

    struct Check: ScreenCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check that DNS has the right record for each key.",
            discussion: "Exits with 1 if receivers cannot verify a key that signs now or will sign next.")

        @OptionGroup var source: DKIMKeys.Options
        @OptionGroup var form: OutputOptions
        @OptionGroup var owner: TenantOption
        @Argument(help: "Only this domain.") var domain: String?

        func perform(on screen: Screen) throws -> Outcome {
            let keys = try DKIMKeys(
                source, domain: domain, tenant: owner.tenant, mayBeEmpty: false, on: screen)
            let entries = keys.entries.filter { $0.use != .retired }
            let rows = zip(entries, try keys.problemsInDNS(of: entries)).map { DKIMKeys.Row($0, problem: $1) }
            let page = zip(entries, rows).flatMap { entry, row in
                row.problem.map { ["\(row.name): \($0). The record must be:", entry.key.zoneLine] } ?? [
                    "\(row.name): ok"
                ]
            }
            try screen.answer(form, DKIMKeys.Document(keys: rows), rows: rows, page: page.map(Table.harmless))
            return keys.hasProblems || rows.contains { $0.problem != nil } ? .partial : .ok
        }
    }

    struct Rotate: ScreenCommand {
        static let configuration = CommandConfiguration(
            abstract: "Replace the keys of a domain, without a time in which signatures fail.",
            discussion: """
                The first run creates the next keys and prints their DNS records. A later run switches to them if DNS \
                has the records, and exits with 1 if not.
                """)

        @OptionGroup var source: DKIMKeys.Options
        @OptionGroup var form: OutputOptions
        @Argument(help: "A domain from `chappe dkim ls`.") var domain: String

        func perform(on screen: Screen) throws -> Outcome {
            let keys = try DKIMKeys(source, domain: domain, mayBeEmpty: false, willChange: true, on: screen)
            let (active, next) = (
                keys.entries.filter { $0.use == .active }, keys.entries.filter { $0.use == .next }
            )
            let again = "Then run `chappe dkim rotate \(domain)` again. Until then, the current keys sign."
            guard !next.isEmpty else {
                guard !active.isEmpty else {
                    throw Complaint("no key signs for \(domain); run `chappe dkim new \(domain)`")
                }
                let algorithms = SigningKey.Algorithm.allCases.filter(
                    active.map(\.key.key.algorithm).contains)
                let created = try algorithms.map {
                    try keys.create($0, selector: nil, as: .next, now: screen.now)
                }
                try DKIMKeys.showRecords(created, form, then: again, on: screen)
                return .ok
            }
            let problems = try keys.problemsInDNS(of: next).compactMap { $0 }
            guard problems.isEmpty else {
                for problem in problems { screen.warn(Table.harmless("chappe: \(problem)")) }
                try DKIMKeys.showRecords(next, form, then: again, on: screen)
                return .partial
            }
            let replaced = active.filter { next.map(\.key.key.algorithm).contains($0.key.key.algorithm) }
            // In this order, an interruption leaves two keys that sign instead of none.
            try keys.change(next, to: .active)
            try keys.change(replaced, to: .retired)
            let rows = try DKIMKeys(source, domain: domain, mayBeEmpty: false, on: screen).entries.map {
                DKIMKeys.Row($0)
            }
            let names = next.map(\.key.recordName).joined(separator: " and ")
            let needsReload = (next + replaced).contains { $0.path != nil }
            let page =
                [needsReload ? "To sign with \(names), \(reloadAdvice)" : "The nodes now sign with \(names)."]
                + replaced.map {
                    "Keep the record \($0.key.recordName) for a week: queued mail has its signature."
                }
            try screen.answer(form, DKIMKeys.Document(keys: rows), rows: rows, page: page)
            return .ok
        }
    }
}

extension SigningKey.Algorithm: ExpressibleByArgument {}
