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
        /// The text that `diagnostic` is a part of.
        var wholeText: String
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
    /// The text for people, without what it quotes from the message.
    private let explanation: String
    /// The recipients that a delivery report lists with another action than `failed`.
    private var reached: [ListAddress] = []
    private var isFreeText = false

    /// Nil if the message is neither a report nor automatic mail.
    package init?(_ message: [UInt8], hasSender: Bool, secrets: [[UInt8]], now: Timestamp) {
        let message = Array(message.prefix(Self.octetsMost))
        let (header, parts) = (Fields(message), ReportParts(message))
        proof = FeedbackID.first(in: parts.everything, secrets: secrets, now: now)
        explanation = Self.withoutQuotes(parts.explanation)
        if let report = ReceivedReport([message]) {
            let failed = report.recipients.filter { $0.action == "failed" }.prefix(Self.failuresMost)
            kind = failed.isEmpty ? .notice : .bounce(failed.map(Self.failure))
            reporter = report.reportingHost
            reached = report.recipients.filter { $0.action != "failed" }
                .flatMap { [$0.originalRecipient, $0.finalRecipient] }
                .compactMap { $0.flatMap { ListAddress(Self.address($0)) } }
        } else if let fields = parts.feedback.map(Fields.init), let type = fields["feedback-type"] {
            kind = .feedback(
                type: String(type.lowercased().prefix { $0 != " " && $0 != "(" }).printable(limit: 32),
                recipient: fields["original-rcpt-to"].map(Self.address))
            reporter = fields["user-agent"]
        } else if let recipient = Self.complainantAtHotmail(header, parts) {
            kind = .feedback(type: "abuse", recipient: recipient)
        } else if let failure = Self.failure(header, explanation, hasSender: hasSender) {
            kind = .bounce([failure])
            isFreeText = true
        } else if !hasSender || Self.isFromServer(header) || header["auto-submitted"] ?? "no" != "no" {
            kind = .notice
        } else {
            return nil
        }
    }

    /// The failure of the recipient that `proof` names.
    ///
    /// If the address forwards its mail, the report may name only the target. If that is the only failure, it is
    /// returned for the event, but it suppresses nobody.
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
        guard let failure = provenFailure, let recipient = proof?.recipient.flatMap(ListAddress.init),
            provesDead(recipient, by: failure)
        else { return nil }
        return (.bounce, failure.diagnostic)
    }

    /// Postfix and Exim name the SMTP command and the alias only in the text for people, so that is searched too.
    private func provesDead(_ recipient: ListAddress, by failure: Failure) -> Bool {
        let (reply, story) = (FailureText(failure.wholeText), FailureText(explanation))
        guard failure.bounceClass.isDeadAddress, failure.status?.statusClass != 4,
            failure.addresses.last.map({ ListAddress($0) == recipient }) ?? true,
            !reached.contains(recipient),
            !reply.namesOthers(than: recipient), !reply.hasOtherCause, !story.hasOtherCause
        else { return false }
        // A person can write that an account is inactive. A mail server adds a code.
        if isFreeText, failure.bounceClass == .inactiveMailbox, reply.codes.isEmpty { return false }
        return !reply.isAfterData && !story.isAfterData || reply.countsAfterData
    }

    /// Hotmail returns the message as an attachment, and adds a field that names the recipient.
    private static func complainantAtHotmail(_ header: Fields, _ parts: ReportParts) -> String? {
        let (from, mark) = (header["from"]?.lowercased() ?? "", Array("\nx-hmxmroriginalrecipient:".utf8))
        guard from == "staff@hotmail.com" || from.hasSuffix("<staff@hotmail.com>"),
            let start = parts.everything.map(\.loweredASCII)[...].index(of: mark)
        else { return nil }
        let value = parts.everything[(start + mark.count)...].prefix { $0 != 0x0D && $0 != 0x0A }
        return address(String(decoding: value, as: UTF8.self))
    }

    // MARK: RFC 3464

    private static func failure(_ recipient: ReceivedReport.Recipient) -> Failure {
        let text = recipient.diagnostic ?? ""
        return Failure(
            addresses: [recipient.originalRecipient, recipient.finalRecipient].compactMap { $0.map(address) },
            bounceClass: BounceClass(status: recipient.status, text: text), status: recipient.status,
            diagnostic: (recipient.diagnostic ?? recipient.status?.description ?? "").printable(
                limit: diagnosticOctetsLongest), wholeText: text)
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
    private static let absences = Words.list(
        "out of office|out of the office|automatic reply|auto reply|autoreply|vacation|abwesenheitsnotiz")
    private static let originalMarks = [
        "\nreceived:", "\nreturn-path:", "\ndkim-signature:", "chappe1:", "- original message",
        "-original message",
    ]
    private static let quotedLines = [
        "> ", "from:", "to:", "cc:", "reply-to:", "sender:", "date:", "message-id:",
    ]
    private static let subjectMarks = ["subject", "betreff", "titled"]

    /// The words before the returned message, without quoted lines, header fields and the subject.
    private static func withoutQuotes(_ text: [UInt8]) -> String {
        let lowered = text.prefix(BounceClass.textOctetsLongest).map(\.loweredASCII)[...]
        let end = originalMarks.compactMap { lowered.index(of: Array($0.utf8)) }.min() ?? lowered.count
        var words: [ArraySlice<UInt8>] = []
        var subjectIndent = Int.max
        for line in lowered[..<end].split(separator: 0x0A) {
            let rest = line.drop { $0 <= 0x20 }
            // A long subject continues in lines that are indented further.
            if !rest.isEmpty, line.count - rest.count > subjectIndent { continue }
            let subject = subjectMarks.compactMap { rest.index(of: Array($0.utf8)) }.min()
            subjectIndent = subject == nil ? .max : line.count - rest.count
            guard !quotedLines.contains(where: { rest.starts(with: $0.utf8) }) else { continue }
            words += text[rest.startIndex..<(subject ?? rest.endIndex)].split { $0 <= 0x20 }
        }
        return String(decoding: Array(words.joined(separator: [0x20])), as: UTF8.self)
    }

    private static func isFromServer(_ header: Fields) -> Bool {
        let from = header["from"]?.lowercased() ?? ""
        return header["x-failed-recipients"] != nil || from.contains("mailer-daemon")
            || from.contains("postmaster@") || Words(from.utf8).contains(anyOf: servers)
    }

    /// A vacation reply has no sender either, and may say anything. So it needs a status code to count.
    private static func failure(_ header: Fields, _ explanation: String, hasSender: Bool) -> Failure? {
        let status = explanation.split(separator: " ").lazy.compactMap { Self.status(in: String($0)) }.first
        let isAbsence = Words((header["subject"] ?? "").utf8).contains(anyOf: absences)
        guard !isAbsence || status != nil else { return nil }
        guard isFromServer(header) || !hasSender && status != nil,
            !Words(explanation.utf8).contains(anyOf: delays)
        else { return nil }
        let named = header["x-failed-recipients"]?.split(separator: ",").map { address(String($0)) }
        return Failure(
            addresses: Array(named?.prefix(1) ?? []),
            bounceClass: BounceClass(status: status, text: explanation),
            status: status,
            diagnostic: String(explanation.suffix(diagnosticOctetsLongest)).printable(
                limit: diagnosticOctetsLongest), wholeText: explanation)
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
