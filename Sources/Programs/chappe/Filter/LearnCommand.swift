import AdminClient
import AdminProtocol
import ArgumentParser
import FilterService
import Glibc
import MailValues
import SpamModel

/// `chappe learn …`
struct LearnCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "learn", abstract: "Teach the filter of all nodes what is spam and what is good mail.",
        discussion:
            "The scores that it prints for files are those of the content, without DNS checks. See runbooks/learning.md.",
        subcommands: [Spam.self, Ham.self, Undo.self, List.self])

    struct Spam: NodeCommand {
        static let configuration = CommandConfiguration(abstract: "Teach messages as spam.")
        @OptionGroup var node: NodeOptions
        @OptionGroup var options: LessonOptions
        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try options.send(.spam, client, on: screen)
        }
    }

    struct Ham: NodeCommand {
        static let configuration = CommandConfiguration(abstract: "Teach messages as good mail.")
        @OptionGroup var node: NodeOptions
        @OptionGroup var options: LessonOptions
        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try options.send(.ham, client, on: screen)
        }
    }

    struct Undo: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove lessons, as if they had never been taught.",
            discussion: "Give the messages, or the names from `chappe learn ls`.")
        @OptionGroup var node: NodeOptions
        @OptionGroup var options: LessonOptions
        @Option(help: "All lessons of this teacher, as `chappe learn ls` shows it.") var by: String?
        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try options.send(.undo, teacher: by, client, on: screen)
        }
    }

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the lessons, newest first.")
        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Option(help: "List at most this many; 0 lists all.") var limit = 100
        @OptionGroup var owner: TenantOption

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let list = try client.get(
                Routes.lessons, query: owner.query + (limit > 0 ? [("limit", "\(limit)")] : []))
            var table = Table([
                ("LESSON", .left), ("AGE", .right), ("CLASS", .left), ("BY", .left), ("SUBJECT", .left),
            ])
            for row in list.lessons {
                table.add([
                    row.lesson, Wording.age(of: row.at, now: screen.now), row.isSpam ? "spam" : "ham", row.by,
                    row.subject,
                ])
            }
            let summary =
                "Taught: \(list.spam) spam, \(list.good) ham. From answers: \(list.answered). Entries about correspondents: \(list.correspondents)."
            let automatic = "Automatic: \(list.provenSpam ?? 0) spam, \(list.ownMail ?? 0) ham."
            try screen.answer(
                form, list, rows: list.lessons, brief: list.lessons.map(\.lesson),
                page: form.lines(table) + (form.noHeaders ? [] : ["", summary, automatic]))
            return .ok
        }
    }
}

struct LessonOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "Message files, mbox files, directories such as a Maildir, or ids of recent or quarantined messages; - or none for standard input.",
            valueName: "message"))
    var sources: [String] = []
    @OptionGroup var form: OutputOptions

    private struct Row: Encodable {
        var source: String
        var lesson: String?
        var subject: String?
        var was: Double?
        var now: Double?
        var problem: String?
    }

    private struct Answer: Encodable {
        var schema = AdminAPI.schema
        var results: [Row]
    }

    /// The node trains once for each request.
    private static let batch = (messages: 500, octets: 8 << 20, ids: 50)

    func send(
        _ action: LearnRequest.Action, teacher: String? = nil, _ client: AdminClient, on screen: Screen
    ) throws -> Outcome {
        guard !sources.isEmpty || teacher != nil || isatty(STDIN_FILENO) == 0 else {
            throw Complaint("name a message file, a directory or an id", .usage)
        }
        var rows: [Row] = []
        let progress = ProgressLine(on: screen)
        func send(_ request: LearnRequest, names: [String]) throws {
            let answer = try client.longRunning.send(request, to: Routes.learn)
            rows += answer.results.enumerated().map { index, item in
                Row(
                    source: index < names.count ? names[index] : item.subject ?? "", lesson: item.lesson,
                    subject: item.subject, was: item.was, now: item.now, problem: item.problem)
            }
            progress.show("\(rows.count) messages")
        }
        let ids = sources.filter {
            access($0, F_OK) != 0 && (QueueID($0) != nil || $0.count == 16 && UInt64($0, radix: 16) != nil)
        }
        var (waiting, octets) = ([(name: String, text: String)](), 0)
        func flush() throws {
            if !waiting.isEmpty {
                try send(LearnRequest(action, messages: waiting.map(\.text)), names: waiting.map(\.name))
            }
            (waiting, octets) = ([], 0)
        }
        for path in sources.isEmpty && teacher == nil ? ["-"] : sources.filter({ !ids.contains($0) }) {
            try SavedMessages.read(path) { name, result in
                switch result {
                case .failure(let complaint): rows.append(Row(source: name, problem: complaint.message))
                case .success(let message):
                    if waiting.count >= Self.batch.messages || octets + message.count > Self.batch.octets {
                        try flush()
                    }
                    waiting.append((name, String(decoding: Base64.encode(message), as: UTF8.self)))
                    octets += message.count
                }
            }
        }
        try flush()
        for start in stride(from: 0, to: ids.count, by: Self.batch.ids) {
            let some = Array(ids[start...].prefix(Self.batch.ids))
            try send(LearnRequest(action, ids: some), names: some)
        }
        if let teacher { try send(LearnRequest(action, by: teacher), names: []) }
        progress.clear()
        return try tell(rows, action, on: screen)
    }

    private func tell(_ rows: [Row], _ action: LearnRequest.Action, on screen: Screen) throws -> Outcome {
        guard !rows.isEmpty else {
            throw Complaint(action == .undo ? "no lesson was found" : "no message was found", .notFound)
        }
        for row in rows {
            if let problem = row.problem { screen.warn(Table.harmless("chappe: \(row.source): \(problem)")) }
        }
        func text(_ score: Double?) -> String { "\(((score ?? 0) * 10).rounded() / 10)" }
        let done = rows.filter { $0.problem == nil }
        let verb = action == .undo ? "undone" : "taught as \(action.rawValue)"
        let lines = done.map {
            Table.harmless(
                "\($0.source): \(verb); was \(text($0.was)), now \(text($0.now)) (lesson \($0.lesson ?? "-"))"
            )
        }
        try screen.answer(
            form, Answer(results: rows), rows: rows, brief: done.compactMap(\.lesson),
            page: lines
                + (rows.count > 1
                    ? ["\(Wording.count(done.count)) of \(Wording.count(rows.count, "message")) \(verb)."]
                    : []))
        return done.count == rows.count ? .ok : .partial
    }
}

extension LearnedModel {
    /// The classifier that a node has.
    init(of client: AdminClient) throws {
        let list = try client.get(Routes.lessons, query: [("content", "true")])
        func lessons(where isChosen: (LessonList.Row) -> Bool) -> [UInt64: Lesson] {
            list.lessons.filter(isChosen).reduce(into: [:]) { all, row in
                guard let identity = UInt64(row.lesson, radix: 16) else { return }
                all[identity] = row.content.flatMap { Base64.decode($0.utf8) }.flatMap(Lesson.init(octets:))
            }
        }
        self.init(
            taught: lessons { !$0.isAnswered }, answered: lessons { $0.isAnswered && $0.isAutomatic != true },
            automatic: lessons { $0.isAutomatic == true })
    }
}
