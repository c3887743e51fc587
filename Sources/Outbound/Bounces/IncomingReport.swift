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
        /// See `KnownReply.isCertain`.
        var isCertain: Bool
        /// The class comes from the text for people.
        var isFreeText: Bool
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
    /// Nil without a proof.
    package let origin: MessageOrigin?
    /// The reporting host or program.
    package private(set) var reporter: String?
    /// The text for people, without what it quotes from the message.
    private let explanation: String
    /// The recipients that a delivery report lists with another action than `failed`.
    private var reached: [ListAddress] = []
    private let replies: ReplyCatalogue

    /// Nil if the message is neither a report nor automatic mail.
    package init?(
        _ message: [UInt8], hasSender: Bool, secrets: [[UInt8]], replies: ReplyCatalogue, now: Timestamp
    ) {
        self.replies = replies
        let message = Array(message.prefix(Self.octetsMost))
        let (header, parts) = (Fields(message), ReportParts(message))
        proof = FeedbackID.first(in: parts.everything, secrets: secrets, now: now)
        origin = proof.flatMap { MessageOrigin.first(in: parts.everything, for: $0, secrets: secrets) }
        let explanation = Self.withoutQuotes(parts.explanation)
        self.explanation = explanation
        if let report = ReceivedReport([message]) {
            let failed = report.recipients.filter { $0.action == "failed" }.prefix(Self.failuresMost)
            let story = report.recipients.count == 1 ? explanation : nil
            kind = failed.isEmpty ? .notice : .bounce(failed.map { Self.failure($0, story: story, replies) })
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
        } else if let failure = Self.failure(header, explanation, hasSender: hasSender, replies) {
            kind = .bounce([failure])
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
        guard case .bounce(let failures) = kind,
            let recipient = proof?.recipient.flatMap(ListAddress.init(_:))
        else { return nil }
        return failures.first { $0.addresses.contains { ListAddress($0) == recipient } }
            ?? (failures.count == 1 ? failures[0] : nil)
    }

    /// Why the recipient that `proof` names should get no more mail, if there is a reason.
    package var suppression: (reason: Suppression.Reason, note: String)? {
        if case .feedback(let type, _) = kind, proof?.recipient != nil {
            return ["abuse", "fraud", "opt-out"].contains(type) ? (.complaint, "feedback: \(type)") : nil
        }
        guard let failure = provenFailure, let recipient = proof?.recipient.flatMap(ListAddress.init(_:)),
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
            !reply.namesOthers(than: recipient),
            ![reply, story].contains(where: { replies.hasOtherCause($0, isCertain: failure.isCertain) })
        else { return false }
        // A person can write that an account is inactive. A mail server adds a code.
        if failure.isFreeText, failure.bounceClass == .inactiveMailbox, reply.codes.isEmpty { return false }
        return !reply.isAfterData && !story.isAfterData || failure.isCertain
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

    /// - Parameter story: The text for people, if it is about this recipient alone. Some servers quote the reply only there.
    private static func failure(
        _ recipient: ReceivedReport.Recipient, story: String?, _ replies: ReplyCatalogue
    ) -> Failure {
        let byStatus = recipient.status.flatMap(BounceClass.init(status:))
        let story = story.flatMap {
            recipient.diagnostic == nil && (byStatus == nil || FailureText($0).replyCode != nil) ? $0 : nil
        }
        let text = story ?? recipient.diagnostic.map(remoteReply) ?? ""
        let reply = FailureText(text)
        // Some servers report 5.1.1 for every refusal of a recipient. Only the reply can show that it is unknown.
        let reported = reply.replyCode != nil && byStatus?.isDeadAddress == true ? nil : recipient.status
        let status = reply.status.flatMap { BounceClass(status: $0) == nil ? nil : $0 } ?? reported
        let cause = replies.cause(of: reply, status: status)
        let shown = recipient.diagnostic ?? story.flatMap { $0.isEmpty ? nil : end(of: $0) }
        return Failure(
            addresses: [recipient.originalRecipient, recipient.finalRecipient].compactMap { $0.map(address) },
            bounceClass: cause.bounceClass, status: recipient.status,
            diagnostic: (shown ?? recipient.status?.description ?? "").printable(
                limit: diagnosticOctetsLongest),
            wholeText: text, isCertain: cause.isCertain, isFreeText: story != nil)
    }

    /// Exchange Online writes its own guess, such as "unknown recipient", then `->`, and then the reply.
    private static func remoteReply(in diagnostic: String) -> String {
        let octets = Array(diagnostic.utf8)[...]
        guard let arrow = octets.index(of: Array(" -> 5".utf8)) else { return diagnostic }
        return String(decoding: octets[(arrow + 4)...], as: UTF8.self)
    }

    private static func end(of explanation: String) -> String {
        String(explanation.suffix(diagnosticOctetsLongest))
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
        let lowered = text.prefix(FailureText.octetsLongest).map(\.loweredASCII)[...]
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
    private static func failure(
        _ header: Fields, _ explanation: String, hasSender: Bool, _ replies: ReplyCatalogue
    ) -> Failure? {
        let status = explanation.split(separator: " ").lazy.compactMap { Self.status(in: String($0)) }.first
        let isAbsence = Words((header["subject"] ?? "").utf8).contains(anyOf: absences)
        guard !isAbsence || status != nil else { return nil }
        guard isFromServer(header) || !hasSender && status != nil,
            !Words(explanation.utf8).contains(anyOf: delays)
        else { return nil }
        let text = FailureText(explanation)
        let cause = replies.cause(of: text, status: status)
        return Failure(
            addresses: recipient(header, text).map { [$0] } ?? [], bounceClass: cause.bounceClass,
            status: status,
            diagnostic: end(of: explanation).printable(limit: diagnosticOctetsLongest),
            wholeText: explanation,
            isCertain: cause.isCertain, isFreeText: true)
    }

    /// The address that the header names, or else the first one in the text that is not the bounce's own recipient.
    private static func recipient(_ header: Fields, _ text: FailureText) -> String? {
        if let named = header["x-failed-recipients"]?.split(separator: ",").first {
            return address(String(named))
        }
        let senders = FailureText(header["to"] ?? "").addresses
        return text.addresses.first { !senders.contains($0) }?.description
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
