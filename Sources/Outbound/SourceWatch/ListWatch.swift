import BlockLists
import MailValues

/// Decides when one DNS list is queried, and which of its answers count. It does no I/O.
struct ListWatch: Sendable {
    /// The time until a failing list is tried again.
    static let retryInterval = Duration.seconds(30)
    /// How long listings outlast a list that does not answer. The cause may be this node's own network.
    static let silencePatience = Duration.seconds(6 * 3600)
    /// Replies can ask for lookups at any rate, and lists limit the queries.
    static let urgentPause = Duration.seconds(2)
    /// A jump is more than half of the addresses at once, and at least this many.
    static let jumpAddressesLeast = 3

    struct Entry: Sendable, Equatable {
        /// In tenths of a point.
        var points: Int
        var text: String
    }

    enum Change: Sendable, Equatable {
        case listed(ListSubject, Entry)
        case cleared(ListSubject)
        /// The list no longer counts.
        case dropped(ListSubject)
    }

    /// Nil for a subject that is not listed. A subject without an answer is missing.
    typealias Answers = [ListSubject: Entry?]

    /// Why the list does not count; nil if it does.
    private(set) var problem: String?
    private var isRunning = false
    private var isWholeRound = false
    private var nextRound: Timestamp?
    private var lastStart: Timestamp?
    private var urgent: Set<ListSubject> = []
    /// When an answer first differed from the record.
    private var doubts: [ListSubject: Timestamp] = [:]
    private var failingSince: Timestamp?

    /// When `begin` may next return subjects.
    var dueTimes: [Timestamp?] {
        [nextRound, urgent.isEmpty ? nil : lastStart.map { $0 + Self.urgentPause }]
    }

    /// Forgets all earlier answers, because another member watches now.
    mutating func standBy() { if !isRunning { self = ListWatch() } }

    mutating func checkSoon(_ subject: ListSubject) { urgent.insert(subject) }

    /// The subjects to look up now, if a round is due. `finish` must follow.
    mutating func begin(
        of all: @autoclosure () -> [ListSubject], _ settings: SourceSettings, now: Timestamp
    ) -> [ListSubject]? {
        // A round that lies further ahead than the interval shows that the clock was set back.
        let isDue = nextRound.map { $0 <= now || $0 > now + settings.interval } ?? true
        let isUrgent =
            !urgent.isEmpty && problem == nil && lastStart.map { now - $0 >= Self.urgentPause } ?? true
        guard !isRunning, isDue || isUrgent else { return nil }
        let subjects = all().filter { isDue || urgent.contains($0) }
        urgent = []
        guard isDue || !subjects.isEmpty else { return nil }
        (isRunning, isWholeRound, lastStart) = (true, isDue, now)
        return subjects
    }

    /// - Parameters:
    ///   - listed: the subjects whose record says that they are listed.
    ///   - hostCount: how many of our addresses the list could contain.
    mutating func finish(
        _ result: Result<Answers, ListFault>, listed: Set<ListSubject>, hostCount: Int,
        _ settings: SourceSettings, now: Timestamp
    ) -> [Change] {
        isRunning = false
        if isWholeRound { nextRound = now + settings.interval }
        switch result {
        case .success(let answers):
            (problem, failingSince) = (nil, nil)
            return changes(answers, listed: listed, hostCount: hostCount, settings, now: now)
        case .failure(let fault):
            (problem, doubts) = (fault.description, [:])
            let since = min(failingSince ?? now, now)
            failingSince = since
            nextRound = now + min(settings.interval, Self.retryInterval)
            // One failed test must not put a listed address back into use.
            let patience = fault == .noAnswer ? Self.silencePatience : Self.retryInterval
            return now - since >= patience ? listed.map(Change.dropped) : []
        }
    }

    private mutating func changes(
        _ answers: Answers, listed: Set<ListSubject>, hostCount: Int, _ settings: SourceSettings,
        now: Timestamp
    ) -> [Change] {
        for (subject, entry) in answers {
            doubts[subject] =
                (entry != nil) == listed.contains(subject) ? nil : min(doubts[subject] ?? now, now)
        }
        let newHosts = doubts.keys.count { $0.isHost && !listed.contains($0) }
        // A lost answer must not make a jump look smaller.
        let knownHosts =
            isWholeRound ? Set(answers.keys).union(doubts.keys).count(where: \.isHost) : hostCount
        let isJump = newHosts >= Self.jumpAddressesLeast && newHosts * 2 > knownHosts
        var changes: [Change] = []
        for (subject, since) in doubts {
            let isSuspect = isJump && !listed.contains(subject)
            let due = since + max(settings.confirmAfter, isSuspect ? settings.jumpWait : .zero)
            // Only a whole round can tell whether the list has jumped.
            guard isWholeRound, due <= now, let answer = answers[subject] else {
                let again = isWholeRound && due <= now ? now + Self.retryInterval : due
                nextRound = min(nextRound ?? again, again)
                if isSuspect {
                    problem = "suddenly lists \(newHosts) of \(hostCount) addresses"
                }
                continue
            }
            doubts[subject] = nil
            changes.append(answer.map { .listed(subject, $0) } ?? .cleared(subject))
        }
        return changes
    }
}

extension ListSubject { var isHost: Bool { if case .host = self { true } else { false } } }
