import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
import SpamModel
import Synchronization

/// Gives points for what the site remembers of a sender, and records what became of each message.
///
/// It runs after the rules and `CorrespondentPart`, because it combines their findings with its own.
final class HistoryPart: FilterPart {
    /// On a younger site every sender is a first contact.
    static let siteWeeksFewest = 3
    /// The record of the site itself. No domain or address has a space.
    static let siteKey = TableRecord.key(for: "this site")

    struct Settings {
        var mode = CheckMode.off
        var spamPoints = 5.0
        var scoring = Scoring()
        var hostname = ""
        /// `AutomaticTeacher` needs them also while the history is off.
        var remembersAuthors = false
    }

    let histories: SenderHistories
    let contacts: KnownContacts
    let threads: OwnThreads
    private let learning: LearningPart
    private let clock: @Sendable () -> Timestamp
    private let settings = Mutex(Settings())

    /// Nil without a node.
    init?(_ environment: FilterEnvironment, learning: LearningPart) {
        guard let histories = SenderHistories(environment), let contacts = KnownContacts(environment),
            let threads = OwnThreads(environment)
        else { return nil }
        (self.histories, self.contacts, self.threads) = (histories, contacts, threads)
        (self.learning, clock) = (learning, environment.clock)
    }

    var tables: [ReplicatedTable] { histories.tables + contacts.tables + [threads.table] }

    func adopt(_ configuration: Configuration) {
        let filter = configuration.filter
        let next = Settings(
            mode: filter.learning.historyModeInForce, spamPoints: filter.spamPoints,
            scoring: filter.decision.policy.scoring, hostname: configuration.hostname.name,
            remembersAuthors: filter.learning.mode != .off && filter.learning.learnsFromOwnMail)
        settings.withLock { $0 = next }
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            for table in tables { group.addTask { await table.run(comparingEvery: .seconds(300)) } }
        }
    }

    var problems: [NodeStatus.Problem] {
        guard histories.hasUnreadable else { return [] }
        return [
            NodeStatus.Problem(
                .ok, "the history of some senders cannot be read; it is kept, and gives no points",
                advice: "run the same version on all members")
        ]
    }

    func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        let settings = settings.withLock { $0 }
        guard settings.mode != .off, message.context.direction == .incoming else { return }
        guard !result.circumstances.contains(.bounce) else {
            guard let id = threads.foreignMessage(returnedBy: message, now: clock()) else { return }
            var finding = HistoryFinding.backscatter.finding("nobody here has sent <\(id)>")
            finding.isWatched = settings.mode == .watch
            return result.findings.append(finding)
        }
        guard let name = SenderName(message.view) else { return }
        let (now, isAuthenticated) = (clock(), result.circumstances.contains(.authenticated))
        let key = name.key(isAuthenticated: isAuthenticated)
        let sender = RememberedSender(
            name: name, history: histories.history(key, now: now), lessons: learning.model.lessons(about: key)
        )
        let signs = signs(of: sender, message, result, now: now)
        var found = signs.map { $0.kind.finding($0.evidence) }
        if let request = Self.request(in: result, with: signs, settings.scoring) { found.append(request) }
        if isAuthenticated {
            let standing = sender.standing(message.context, isVouchedFor: result.hasTrustBonus)
            if signs.isEmpty || standing.weight > 0 { found.append(standing) }
        }
        for var finding in found {
            finding.isWatched = settings.mode == .watch
            result.findings.append(finding)
        }
    }

    func decided(_ message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction]) {
        let settings = settings.withLock { $0 }
        let (isOn, now) = (settings.mode != .off, clock())
        guard isOn || settings.remembersAuthors else { return }
        guard message.context.direction == .incoming else {
            if isOn { threads.add(message, hostname: settings.hostname, now: now) }
            return
        }
        guard !result.circumstances.contains(.bounce), !actions.contains(.tempfail),
            !actions.contains(.greylist), let name = SenderName(message.view)
        else { return }
        let isAuthenticated = result.circumstances.contains(.authenticated)
        let key = name.key(isAuthenticated: isAuthenticated)
        // A bonus must not earn the next one.
        guard score - result.trustBonus < settings.spamPoints, actions.contains(.accept) else {
            let isSpam = score >= settings.spamPoints && !result.entries.contains(where: \.isAllowed)
            if isOn, isAuthenticated, isSpam || result.hasVirus {
                histories.update(key, now: now) { $0.addSpam() }
            }
            return
        }
        if isAuthenticated, !message.isAutomatic {
            contacts.add(name, isCorrespondent: isOn && result.isFromCorrespondent, now: now)
        }
        guard isOn else { return }
        histories.update(key, now: now) {
            $0.addGood(to: message.context.recipients.first.map(RememberedSender.hash))
        }
        histories.update(Self.siteKey, now: now) { $0.addGood(to: nil) }
    }
}

extension CheckResult {
    /// Somebody here has written to the authenticated author.
    var isFromCorrespondent: Bool {
        findings.contains {
            $0.name == LearningConfiguration.correspondent.name
                || $0.name == LearningConfiguration.address.name
        }
    }

    /// The points for a sender that this site knows: zero or negative.
    var trustBonus: Double {
        findings.reduce(0) {
            $1.cause == HistoryFinding.trustCause && !$1.isWatched ? min($0, $1.weight) : $0
        }
    }

    /// The sender has a bonus from this site, or is well known.
    var hasTrustBonus: Bool {
        trustBonus < 0 || findings.contains { $0.name == SenderFinding.wellKnownPass.rawValue }
    }

    var hasVirus: Bool { findings.contains { $0.hardReason == .virus && !$0.isWatched } }
}
