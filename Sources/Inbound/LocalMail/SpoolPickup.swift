import Glibc
package import LocalSubmission
package import MailValues
import SMTPProtocol
import SmallFiles
import Synchronization
package import Telemetry

/// The node's side of the spool: sends each message to its own `inside` listener, so that all its rules apply.
///
/// A file is removed after the 250. A crash in between sends the message twice.
package final class SpoolPickup: Sendable {
    /// What the node must record about one message.
    package struct Result: Sendable {
        package let sender: ReversePath
        package var events: [Event] = []
        /// The text of a notice, if a recipient was refused. The caller of `sendmail` cannot be told any more.
        package var refusal: [String] = []
    }

    private struct Delay {
        var until: Timestamp
        var why: String
    }

    private struct State {
        var delays: [String: Delay] = [:]
        var notes: [String] = []
        var waitingCount = 0
        /// The files that `take` has found, if none of them needs another look.
        var settled: Set<String>?
    }

    static let retryInterval = Duration.seconds(30)
    /// After this time, the `sendmail` that began a file has ended.
    static let incompleteLongest = Duration.seconds(86_400)
    /// Messages in one call of `take`.
    static let batchSize = 200
    private static let refusalsShown = 20

    private let state = Mutex(State())

    package init() {}

    /// What `chappe status` says about the spool.
    package var notes: [String] { state.withLock { $0.notes } }

    /// The messages that the last `take` has left in the spool.
    package var waitingCount: Int { state.withLock { $0.waitingCount } }

    /// If the last `take` has left nothing to do, waits without a timer until the spool changes.
    package func waitForWork(in spool: Spool) async {
        if let names = state.withLock({ $0.settled.take() }) { await spool.waitForChange(from: names) }
    }

    /// Sends the messages that are due. It blocks, and one task calls it at a time.
    ///
    /// - Parameter address: nil while the node accepts no local mail.
    package func take(from spool: Spool, to address: InsideAddress?, now: Timestamp) -> [Result] {
        // Several nodes on one machine can share a spool.
        guard spool.isOurs, let lock = try? FolderLock(spool.folder, waiting: .zero),
            let names = try? spool.folder.names()
        else { return [] }
        defer { withExtendedLifetime(lock) {} }
        var waiting = Set(names.filter { !$0.contains(".") })
        let settled = waiting.isEmpty ? Set(names) : nil
        var delays = state.withLock { $0.delays }.filter { waiting.contains($0.key) }
        var results: [Result] = []
        var obstacle = address == nil ? "no `inside` listener accepts mail" : nil
        let due = waiting.filter { delays[$0].map { Self.isOver($0, now: now) } ?? true }
        for name in due.sorted() {
            guard let address, obstacle == nil, results.count < Self.batchSize, !Task.isCancelled else {
                break
            }
            switch spool.read(name) {
            case .gone: waiting.remove(name)
            case .incomplete(let seconds):
                waiting.remove(name)
                if now - Timestamp(seconds: seconds) > Self.incompleteLongest { unlink(spool.path(of: name)) }
            case .unusable(let why):
                delays[name] = Delay(until: now + Self.retryInterval, why: "\(spool.path(of: name)): \(why)")
            case .message(let entry):
                let sender = entry.submission.sender ?? Self.ownAddress(of: entry.user)
                let attempt = SubmissionAttempt(entry.submission, from: sender, to: address)
                guard attempt.wasGreeted else {
                    obstacle = attempt.failure
                    break
                }
                var result = Result(sender: sender, events: Self.events(attempt, entry, now: now))
                delays[name] = finish(name, entry, attempt, in: spool, now: now, &result)
                if delays[name] == nil { waiting.remove(name) }
                results.append(result)
            }
        }
        let why = obstacle ?? delays.min { $0.key < $1.key }?.value.why
        let refused = names.count { $0.hasSuffix(Spool.refusedSuffix) }
        var notes: [String] = []
        if let why, !waiting.isEmpty {
            notes.append(
                "messages from sendmail wait in the spool (\(waiting.count)): \(why.printable(limit: 400))")
        }
        if refused > 0 {
            notes.append("refused messages from sendmail are kept in \(spool.folder.path) (\(refused))")
        }
        state.withLock { [delays, notes, waiting] in
            $0 = State(delays: delays, notes: notes, waitingCount: waiting.count, settled: settled)
        }
        return results
    }

    private static let never = Timestamp(milliseconds: .max)

    /// A wait that is too long means that the clock was set back.
    private static func isOver(_ delay: Delay, now: Timestamp) -> Bool {
        delay.until != never && (delay.until <= now || delay.until > now + retryInterval)
    }

    private static func ownAddress(of user: UInt32) -> ReversePath {
        (try? LocalMessage.mailbox(of: LocalUser(id: user))).map { .mailbox($0) } ?? .null
    }

    /// Leaves in the spool only the recipients that the node has not accepted. Nil if none of them waits.
    private func finish(
        _ name: String, _ entry: Spool.Entry, _ attempt: SubmissionAttempt, in spool: Spool, now: Timestamp,
        _ result: inout Result
    ) -> Delay? {
        var rest = entry.submission
        do {
            if !attempt.refused.isEmpty {
                let refusedName = Spool.newName() + Spool.refusedSuffix
                rest.recipients = attempt.refused.map(\.recipient)
                try spool.keep(rest, of: entry.user, as: refusedName)
                result.refusal = Self.notice(attempt, entry, keptAt: spool.path(of: refusedName))
            }
            rest.recipients = attempt.waiting
            guard !rest.recipients.isEmpty else {
                try SmallFile(spool.path(of: name)).remove()
                return nil
            }
            if rest.recipients.count < entry.submission.recipients.count {
                try spool.keep(rest, of: entry.user, as: name)
            }
            return Delay(until: now + Self.retryInterval, why: attempt.failure)
        } catch {
            // Each further attempt would repeat the message for the recipients that have it.
            return Delay(
                until: attempt.acceptances.isEmpty ? now + Self.retryInterval : Self.never,
                why: "\(spool.path(of: name)) cannot be updated: \(error)")
        }
    }

    private static func events(_ attempt: SubmissionAttempt, _ entry: Spool.Entry, now: Timestamp) -> [Event]
    {
        Set(attempt.acceptances + attempt.refused.map(\.reply)).map { reply in
            let id =
                reply.isPositive ? reply.text.split(separator: " ").last.flatMap { QueueID(String($0)) } : nil
            var event = Event(.admin, at: now, message: id)
            event.add("action", "pickup")
            event.add("uid", .number(Int64(entry.user)))
            event.add("user", LocalUser(id: entry.user).name)
            event.add("reply", reply.description)
            return event
        }
    }

    private static func notice(
        _ attempt: SubmissionAttempt, _ entry: Spool.Entry, keptAt path: String
    ) -> [String] {
        [
            "The user \(LocalUser(id: entry.user).name) gave a message to sendmail while the node accepted no mail.",
            "The node has refused it since, for these recipients:", "",
        ] + attempt.refused.prefix(refusalsShown).map { "  <\($0.recipient.mailbox)>: \($0.reply)" } + [
            "", "The message is kept in this file:", "  \(path)",
            "To send it again, the postmaster removes \"\(Spool.refusedSuffix)\" from the name.",
        ]
    }
}
