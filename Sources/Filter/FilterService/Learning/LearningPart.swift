package import AdminProtocol
import ClusterInterface
import ClusterSharing
import Dispatch
import FilterPolicy
package import FilterValues
package import MailValues
import MessageAnalysis
import MessageFormat
package import NodeConfiguration
import QueueEngine
package import SpamModel
import Synchronization
import Timers

/// Keeps the lessons of the cluster and the classifier that follows from them, and learns from answers.
package final class LearningPart: FilterPart {
    /// Answers have their own table, so that they cannot push out what people have taught.
    static let taughtMost = 10_000
    static let answeredMost = 3000
    /// For each of the two kinds of automatic lessons, which have their own tables too.
    static let automaticMost = 2000

    struct State {
        var settings = LearningConfiguration()
        var spamPoints = 5.0
        var model = LearnedModel.empty
        var recent = RecentMessages()
        var onAnswer: (@Sendable (RecentMessages.Entry) -> Void)?
        var unreadableLessons = 0
    }

    let taught: ReplicatedTable?
    let answered: ReplicatedTable?
    let ownMail: ReplicatedTable?
    let provenSpam: ReplicatedTable?
    let tenants: TenantLessons?
    let state = Mutex(State())
    /// Read for each recipient, on the event loop.
    let hasReportAddress = Atomic(false)
    private let answers: Broadcast?
    private let isRestricted: @Sendable (MailContext) -> Bool
    private let isOutdated = Atomic(false)
    private let training = SerialTasks<Void>()
    private let wakeup = Wakeup()

    init(_ environment: FilterEnvironment) {
        let check: ReplicatedTable.Check = { if Lesson(octets: $0) == nil { throw RecordError.malformed } }
        taught = environment.table("lessons", capacity: Self.taughtMost, check: check)
        answered = environment.table("answered", capacity: Self.answeredMost, check: check)
        ownMail = environment.table("own-mail", capacity: Self.automaticMost, check: check)
        provenSpam = environment.table("proven-spam", capacity: Self.automaticMost, check: check)
        (isRestricted, tenants) = (environment.isRestricted, TenantLessons(environment))
        answers = environment.cluster.map { Broadcast("learning/answers", cluster: $0) }
        for table in tables {
            table.watch { [weak self] records in
                guard let self, !records.isEmpty else { return }
                isOutdated.store(true, ordering: .releasing)
                wakeup.request()
            }
        }
        answers?.receive { [weak self] in
            self?.learn(fromAnswers: $0.compactMap { UInt64(String(decoding: $0, as: UTF8.self)) })
        }
        environment.cluster?.answer(Self.recentCall, to: RecentRequest.self) { [weak self] in
            self?.lessons(for: $0)
        }
    }

    /// A lesson overrides those about the same message in later tables.
    var tables: [ReplicatedTable] { [taught, answered, provenSpam, ownMail].compactMap { $0 } }
    var settings: LearningConfiguration { state.withLock { $0.settings } }
    var model: LearnedModel { state.withLock { $0.model } }

    func spamSurplus(of tenant: String?) -> Int {
        tenant.map { tenants?.model(of: $0).spamSurplus ?? 0 } ?? state.withLock { $0.model.spamSurplus }
    }

    /// The newest that people have taught.
    func taughtLessons(of tenant: String?, limit: Int) -> [Lesson] {
        if let tenant { return tenants?.all(of: tenant).prefix(limit).map(\.lesson) ?? [] }
        return [taught, answered].flatMap { $0?.records ?? [] }.sorted { $0.writtenAt > $1.writtenAt }.prefix(
            limit
        )
        .compactMap { Lesson(octets: $0.value) }
    }

    /// For `chappe score`, which gets the lessons from a node.
    package func use(_ model: LearnedModel) { state.withLock { $0.model = model } }

    func watchAnswers(_ watcher: @escaping @Sendable (RecentMessages.Entry) -> Void) {
        state.withLock { $0.onAnswer = watcher }
    }

    package func adopt(_ configuration: Configuration) {
        var settings = configuration.filter.learning
        if configuration.filter.mode == .off { settings.mode = .off }
        state.withLock { ($0.settings, $0.recent.capacity) = (settings, settings.recentMessages) }
        state.withLock { $0.spamPoints = configuration.filter.spamPoints }
        hasReportAddress.store(settings.spamAddress ?? settings.goodAddress != nil, ordering: .releasing)
    }

    package func run() async {
        await withDiscardingTaskGroup { group in
            for table in tables {
                group.addTask { await table.run(comparingEvery: .seconds(30), isUrgent: true) }
            }
            group.addTask { await self.tenants?.run() }
            await wakeup.run(pause: .milliseconds(200)) {
                // Training takes at most a tenth of one processor.
                let time = await ContinuousClock().measure { await train() }
                try? await Task.sleep(for: time * 9)
            }
        }
    }

    /// Returns when the classifier includes all earlier changes.
    func train() async {
        await training.run { [self] in
            guard isOutdated.exchange(false, ordering: .acquiringAndReleasing) else { return }
            let model = await withCheckedContinuation { continuation in
                DispatchQueue.global().async { continuation.resume(returning: self.trained()) }
            }
            use(model)
        }
    }

    private func trained() -> LearnedModel {
        var unreadable = 0
        func lessons(in tables: ReplicatedTable?...) -> [UInt64: Lesson] {
            // A lesson that was undone has an empty value.
            tables.flatMap { $0?.records ?? [] }.filter { !$0.value.isEmpty }.reduce(into: [:]) {
                all, record in
                if let lesson = Lesson(octets: record.value) {
                    all[record.key] = lesson
                } else {
                    unreadable += 1
                }
            }
        }
        let model = LearnedModel(
            taught: lessons(in: taught), answered: lessons(in: answered),
            automatic: lessons(in: ownMail, provenSpam))
        state.withLock { [unreadable] in $0.unreadableLessons = unreadable }
        return model
    }

    package var problems: [NodeStatus.Problem] {
        let count = state.withLock { $0.unreadableLessons }
        guard count > 0 else { return [] }
        return [
            NodeStatus.Problem(
                .ok,
                "lessons that are damaged or of a later version: \(count); they are kept, and give no points",
                advice: "run the same version on all members")
        ]
    }

    /// A lesson that was undone does not return with the next copy of its message.
    func addAutomatic(_ lesson: Lesson) {
        let identity = lesson.features.identity
        guard tables.allSatisfy({ $0[identity] == nil }) else { return }
        (lesson.isSpam ? provenSpam : ownMail)?.set(lesson.octets, for: identity)
    }

    /// Automatic lessons add no points to the mail of a trusted sender or of our own clients. They take none from our
    /// own clients, who would teach their own spam, nor from a request, because fraud is written like business mail.
    private static func automaticLimits(
        _ message: ExaminedMessage, _ result: CheckResult
    ) -> ClosedRange<Float> {
        guard message.context.direction == .incoming else { return 0...0 }
        let isRequest = result.findings.contains { $0.cause == HistoryFinding.impostorRequest.kind.cause }
        let all = LearnedModel.automaticPoints
        return (isRequest ? 0 : all.lowerBound)...(result.hasTrustBonus ? 0 : all.upperBound)
    }

    package func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        let (mode, model, spamPoints) = state.withLock { ($0.settings.mode, $0.model, $0.spamPoints) }
        guard mode != .off else { return }
        // A tenant could teach its own spam as good mail.
        let own =
            message.context.direction == .incoming
            ? message.context.tenant.flatMap { tenants?.model(of: $0) } : nil
        guard !model.isEmpty || own?.isEmpty == false else { return }
        let features = LessonFeatures(message.features, message.view)
        let common = model.finding(for: features, automaticWithin: Self.automaticLimits(message, result))
        guard var finding = Self.stronger(own?.finding(for: features), common) else { return }
        finding.isWatched = mode == .watch
        // Invoice fraud copies the words of real invoices.
        if finding.weight < 0, result.isProbablyForged { return }
        // Users report login codes that they did not ask for, and our own alerts. The other users must still get theirs.
        if finding.weight > 0,
            result.circumstances.contains(.knownSender) || message.context.direction != .incoming
        {
            let others = result.findings.reduce(0) { $1.isWatched ? $0 : $0 + $1.weight }
            finding.weight = min(finding.weight, max(0, spamPoints + 1 - others))
        }
        result.findings.append(finding)
    }

    /// Of equal ones, the tenant's counts.
    static func stronger(_ own: Finding?, _ common: Finding?) -> Finding? {
        abs(own?.weight ?? 0) >= abs(common?.weight ?? 0) ? own ?? common : common
    }

    package func decided(
        _ message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction]
    ) {
        let (settings, spamPoints) = state.withLock { ($0.settings, $0.spamPoints) }
        let view = message.view
        guard settings.mode != .off, let id = message.context.id else { return }
        let isDelivered = actions.contains { $0 == .accept || $0 == .tag }
        let isIncoming = message.context.direction == .incoming
        // A message that is forwarded to somebody else, such as an abuse desk, is not answered.
        if !isIncoming, settings.learnsFromAnswers, isDelivered, let original = view.field("in-reply-to"),
            message.isWrittenWillingly, !isRestricted(message.context)
        {
            let recipients = message.context.recipients.prefix(CorrespondentPart.recipientsMost).map(
                \.addressText)
            let keys = Self.answerKeys(original, recipients)
            answers?.send(keys.map { Array(String($0).utf8) })
            learn(fromAnswers: keys)
        }
        // An own client's message that looks like spam can get its sender isolated, so the operator may want to teach it.
        guard isIncoming || score >= spamPoints else { return }
        let name = isIncoming ? SenderName(view) : nil
        let authors =
            isIncoming && isDelivered && settings.learnsFromAnswers
            ? [view.from.first?.address, view.replyTo.first?.address].compactMap { $0 } : []
        let entry = RecentMessages.Entry(
            id: id, features: LessonFeatures(message.features, view), score: score - result.learnedPoints,
            subject: String(
                decoding: (view.displayText(of: "subject") ?? "").utf8.prefix(200), as: UTF8.self),
            findings: result.findings.map(\.name),
            answerKeys: view.field("message-id").map { Self.answerKeys($0, authors) } ?? [],
            sender: result.circumstances.contains(.authenticated) ? name?.lessonKey : nil,
            sample: result.isProvenGood ? nil : (result.withoutBonuses(score), name?.text ?? ""),
            tenant: message.context.tenant)
        state.withLock { $0.recent.add(entry) }
    }

    private static func answerKeys(_ field: MessageField, _ addresses: [String]) -> [UInt64] {
        guard !addresses.isEmpty, let messageID = messageIDText(field.raw) else { return [] }
        return addresses.map { TableRecord.key(for: messageID + " " + $0) }
    }

    private func learn(fromAnswers keys: [UInt64]) {
        let (entries, onAnswer) = state.withLock { state in
            (keys.compactMap { state.recent.takeAnswered($0) }, state.onAnswer)
        }
        for entry in entries {
            let lesson = Lesson(
                entry.features, isSpam: false, score: entry.score, by: "answer", subject: entry.subject,
                sender: entry.sender)
            if let tenant = entry.tenant {
                tenants?.add(lesson, of: tenant, isAnswered: true)
                continue
            }
            answered?.set(lesson.octets, for: entry.features.identity)
            onAnswer?(entry)
        }
    }

    // MARK: Teaching by id

    static let recentCall = "learning/recent"

    struct RecentRequest: Codable, Sendable {
        var ids: [String]
        var isSpam: Bool
        var by: String
        /// If set, only this tenant's messages are found.
        var tenant: String?
    }

    package func message(_ id: QueueID, isStoredAs ids: [QueueID]) {
        state.withLock { $0.recent.message(id, isStoredAs: ids) }
    }

    private func lessons(for request: RecentRequest) -> [String: [UInt8]] {
        request.ids.prefix(MailFilter.idsMost).reduce(into: [:]) { found, text in
            guard let id = QueueID(text),
                let entry = state.withLock({ $0.recent.entry(id, of: request.tenant) })
            else { return }
            found[text] =
                Lesson(
                    entry.features, isSpam: request.isSpam, score: entry.score, by: request.by,
                    subject: entry.subject, sender: entry.sender
                ).octets
        }
    }
}

extension CheckResult {
    private static let failures = Set(
        [SenderFinding.spfFail, .spfFailDirect, .spfSoftFail, .dmarcFail, .dmarcQuarantine, .dmarcReject].map(
            \.rawValue))
    private static let excuses: Circumstances = [.authenticated, .mailingList, .forwarded]

    var learnedPoints: Double {
        findings.first { $0.cause == LearnedModel.words.cause && !$0.isWatched }?.weight ?? 0
    }

    package var isProbablyForged: Bool {
        circumstances.isDisjoint(with: Self.excuses) && findings.contains { Self.failures.contains($0.name) }
    }
}

extension ExaminedMessage {
    private static let refusals: Set<Substring> = ["stop", "unsubscribe", "remove", "spam", "abmelden"]

    /// False for automatic mail, and for a request to stop writing: as a short subject, or at the start of a reply.
    var isWrittenWillingly: Bool {
        guard !isAutomatic else { return false }
        let subject = (view.subject ?? "").prefix(100).lowercased().split { !$0.isLetter }
        if subject.count <= 3, !Self.refusals.isDisjoint(with: subject) { return false }
        guard view.field("in-reply-to") != nil, let text = view.texts.first?.visible else { return true }
        let start = String(decoding: text.prefix(200).prefix { $0 != 0x3E }, as: UTF8.self).lowercased()
        return Self.refusals.isDisjoint(with: start.split { !$0.isLetter }.prefix(8))
    }
}
