package import LocalSubmission
package import MailValues
import SMTPProtocol

/// One session in which a message is sent to the node, and what became of each recipient.
package struct SubmissionAttempt {
    private static let recipientsPerTransaction = 100

    /// The replies to the transactions that the node has accepted.
    package private(set) var acceptances: [Reply] = []
    package private(set) var refused: [(recipient: Submission.Recipient, reply: Reply)] = []
    /// A later attempt may succeed. If the node did not answer the final dot, it may have the message already.
    package private(set) var waiting: [Submission.Recipient] = []
    /// Why they wait.
    package private(set) var failure = ""
    package private(set) var wasGreeted = false

    /// An attempt that found no node.
    package init(_ submission: Submission, failure: String) {
        (waiting, self.failure) = (submission.recipients, failure)
    }

    /// Blocks until the session has ended.
    package init(_ submission: Submission, from sender: ReversePath, to address: InsideAddress) {
        var session: InsideSession
        do { session = try InsideSession(address) } catch {
            self.init(submission, failure: error.message)
            return
        }
        defer { session.end() }
        if let error = session.open() {
            self.init(submission, failure: "\(error). To check the node, run: chappe status")
            return
        }
        self.init(submission, failure: "")
        (waiting, wasGreeted) = ([], true)
        let size = min(Self.recipientsPerTransaction, max(1, session.capabilities.recipientMaximum ?? .max))
        var rest = submission.recipients[...]
        while !rest.isEmpty {
            let group = Array(rest.prefix(size))
            rest = rest.dropFirst(size)
            let outcome = session.send(
                submission.transaction(from: sender, to: group), content: submission.content)
            for (recipient, result) in zip(group, outcome.recipients) { note(result, of: recipient) }
            guard outcome.connectionUsable else { break }
        }
        waiting += rest
    }

    private mutating func note(
        _ result: TransactionOutcome.RecipientOutcome, of recipient: Submission.Recipient
    ) {
        switch result {
        case .delivered(let reply): if acceptances.last != reply { acceptances.append(reply) }
        case .refused(let reply, _) where reply.isPermanent: refused.append((recipient, reply))
        case .refused(let reply, _): (failure, waiting) = ("\(reply)", waiting + [recipient])
        case .lost(let detail, _): (failure, waiting) = (detail, waiting + [recipient])
        }
    }
}
