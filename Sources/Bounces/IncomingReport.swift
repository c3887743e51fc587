package import MailValues
import MessageFormat

/// A bounce or a feedback report that another host sent. Only `proof` can be trusted.
package struct IncomingReport: Sendable, Equatable {
    package struct Failure: Sendable, Equatable {
        /// As the report names the recipient: first the original address, then the final one.
        package var addresses: [String]
        package var bounceClass: BounceClass
        package var status: EnhancedStatus?
        package var diagnostic: String
    }

    package enum Kind: Sendable, Equatable {
        case bounce([Failure])
        /// RFC 5965 §7.3 lists the types, such as `abuse`.
        case feedback(type: String, recipient: String?)
        /// A notice of delay or success, or an automatic reply.
        case notice
    }

    /// Octets of a message that are read. The returned header comes before the returned body.
    package static let octetsMost = 256 * 1024
    /// Failures that are read from one report.
    package static let failuresMost = 100
    private static let diagnosticOctetsLongest = 300

    package let kind: Kind
    package let proof: FeedbackID?
    /// The reporting host or program.
    package private(set) var reporter: String?

    /// Nil if the message is neither a report nor automatic mail.
    package init?(_ message: [UInt8], hasSender: Bool, secrets: [[UInt8]], now: Timestamp) {
        let message = Array(message.prefix(Self.octetsMost))
        let (header, parts) = (Fields(message), ReportParts(message))
        proof = FeedbackID.first(in: parts.everything, secrets: secrets, now: now)
        if let report = ReceivedReport([message]) {
            let failed = report.recipients.filter { $0.action == "failed" }.prefix(Self.failuresMost)
            kind = failed.isEmpty ? .notice : .bounce(failed.map(Self.failure))
            reporter = report.reportingHost
        } else if let fields = parts.feedback.map(Fields.init), let type = fields["feedback-type"] {
            kind = .feedback(
                type: String(type.lowercased().prefix { $0 != " " && $0 != "(" }).printable(limit: 32),
                recipient: fields["original-rcpt-to"].map(Self.address))
            reporter = fields["user-agent"]
        } else if let failure = Self.failure(header, parts.explanation, hasSender: hasSender) {
            kind = .bounce([failure])
        } else if !hasSender || Self.isFromServer(header) || header["auto-submitted"] ?? "no" != "no" {
            kind = .notice
        } else {
            return nil
        }
    }

    /// The failure of the recipient that `proof` names.
    ///
    /// If the address forwards its mail, the report may name only the target. That counts if it is the only one.
    package var provenFailure: Failure? {
        guard case .bounce(let failures) = kind, let recipient = proof?.recipient.flatMap(ListAddress.init)
        else { return nil }
        return failures.first { $0.addresses.contains { ListAddress($0) == recipient } }
            ?? (failures.count == 1 ? failures[0] : nil)
    }

    /// Why the recipient that `proof` names should get no more mail, if there is a reason.
    package var suppression: (reason: Suppression.Reason, note: String)? {
        if case .feedback(let type, _) = kind, proof?.recipient != nil {
            return ["abuse", "fraud", "opt-out"].contains(type) ? (.complaint, "feedback: \(type)") : nil
        }
        guard let failure = provenFailure, failure.bounceClass.isDeadAddress, failure.status?.statusClass != 4
        else { return nil }
        return (.bounce, failure.diagnostic)
    }

    // MARK: RFC 3464

    private static func failure(_ recipient: ReceivedReport.Recipient) -> Failure {
        let text = recipient.diagnostic ?? ""
        return Failure(
            addresses: [recipient.originalRecipient, recipient.finalRecipient].compactMap { $0.map(address) },
            bounceClass: BounceClass(status: recipient.status, text: text), status: recipient.status,
            diagnostic: (recipient.diagnostic ?? recipient.status?.description ?? "").printable(
                limit: diagnosticOctetsLongest))
    }

    /// `rfc822; <a@b>` becomes `a@b`.
    private static func address(_ value: String) -> String {
        let text = value.split(separator: ";", maxSplits: 1).last ?? ""
        return String(text.filter { !"<> \t".contains($0) }.prefix(ListAddress.octetsLongest))
    }

    // MARK: Free text

    private static let servers = Words.list("mail delivery|mail administrator")
    private static let delays = Words.list(
        "delayed|not yet been delivered|will be retried|will retry|still trying|keep trying|warning only|only a warning"
    )
    private static let originalMarks = ["\nreceived:", "\nreturn-path:", "\ndkim-signature:", "chappe1:"]

    private static func isFromServer(_ header: Fields) -> Bool {
        let from = header["from"]?.lowercased() ?? ""
        return header["x-failed-recipients"] != nil || from.contains("mailer-daemon")
            || from.contains("postmaster@") || Words(from.utf8).contains(anyOf: servers)
    }

    /// A vacation reply has no sender either, and may say anything. So it needs a status code to count.
    private static func failure(_ header: Fields, _ text: [UInt8], hasSender: Bool) -> Failure? {
        let lowered = text.prefix(BounceClass.textOctetsLongest).map(\.loweredASCII)[...]
        let end = originalMarks.compactMap { lowered.index(of: Array($0.utf8)) }.min() ?? lowered.count
        let words = text[..<end].split { $0 <= 0x20 }.map { String(decoding: $0, as: UTF8.self) }
        let status = words.lazy.compactMap(status).first
        let explanation = words.joined(separator: " ")
        guard isFromServer(header) || !hasSender && status != nil,
            !Words(explanation.utf8).contains(anyOf: delays)
        else { return nil }
        let named = header["x-failed-recipients"]?.split(separator: ",").map { address(String($0)) }
        return Failure(
            addresses: Array(named?.prefix(1) ?? []),
            bounceClass: BounceClass(status: status, text: explanation),
            status: status,
            diagnostic: String(explanation.suffix(diagnosticOctetsLongest)).printable(
                limit: diagnosticOctetsLongest))
    }

    /// Reads `5.1.1`, `(#5.1.1)` or `550-5.1.1`.
    private static func status(in word: String) -> EnhancedStatus? {
        guard let digits = word.split(whereSeparator: { "(#)-:;,".contains($0) }).last else { return nil }
        let numbers = digits.split(separator: ".").map { UInt16($0) }
        guard numbers.count == 3, let first = numbers[0], first == 4 || first == 5, let subject = numbers[1],
            subject <= 7, let detail = numbers[2], detail < 1000
        else { return nil }
        return EnhancedStatus(UInt8(first), subject, detail)
    }
}
