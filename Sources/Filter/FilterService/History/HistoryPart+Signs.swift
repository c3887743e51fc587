import FilterPolicy
import FilterValues
import MailValues
import MessageAnalysis

/// Signs of fraud that only the site's memory can show. Each is weak alone, and strong together with a request.
extension HistoryPart {
    typealias Sign = (kind: HistoryFinding, evidence: String)

    /// The strongest sign comes first.
    func signs(
        of sender: RememberedSender, _ message: ExaminedMessage, _ result: CheckResult, now: Timestamp
    ) -> [Sign] {
        // On a list, strangers reply to each other, and the list changes From and Reply-To.
        guard !result.circumstances.contains(.mailingList), !result.isAuthenticationUnknown else { return [] }
        let (name, isAuthenticated) = (sender.name, result.circumstances.contains(.authenticated))
        let isVouchedFor = result.isFromCorrespondent || isAuthenticated && sender.isEstablished
        var signs: [Sign] = []
        // A stolen mailbox sends the replies to a domain that the thief has registered.
        let hosts = [isVouchedFor ? nil : name.host, name.replyHost].compactMap { $0 }
        if let imitation = hosts.compactMap(contacts.imitation).first {
            signs.append((.similarDomain, imitation + ", a domain that we exchange mail with"))
        }
        guard sender.isNew(now: now), !result.circumstances.contains(.knownSender), !result.hasTrustBonus
        else { return signs }
        // Forwarding breaks the authentication of a sender that we know.
        if !isAuthenticated, histories.history(name.key(isAuthenticated: true), now: now)?.hasGoodMail == true
        {
            return signs
        }
        let thread = threads.answer(for: message, now: now)
        guard thread != .ours else { return signs }
        if !name.isPlatform, contacts.isCorrespondentsName(name.author, now: now) {
            signs.append(
                (.knownName, "a correspondent has the name \(name.author.name), but another address"))
        }
        // A sender may follow up its own message, and the replies of a ticket system refer to the ticket.
        if thread == .neverOurs, sender.history == nil, !message.isAutomatic {
            signs.append((.unknownThread, "it replies to a message that nobody here has sent"))
        }
        if histories.history(Self.siteKey, now: now)?.goodWeeks ?? 0 >= Self.siteWeeksFewest {
            signs.append((.firstContact, "\(name.text) has sent no good mail before today"))
        }
        return signs
    }

    /// The points for a request that comes with a sign. Only findings that count are combined.
    static func request(in result: CheckResult, with signs: [Sign], _ scoring: Scoring) -> Finding? {
        guard !signs.isEmpty, result.findings.contains(where: { $0.cause == HistoryFinding.requestCause }),
            let request = scoring.sheet(for: result).lines.first(where: {
                $0.finding.cause == HistoryFinding.requestCause && $0.points > 0
            }),
            let sign = signs.first(where: { scoring.configured($0.kind.finding(""))?.isWatched == false })
        else { return nil }
        let evidence = "\(request.finding.name) together with \(sign.kind.rawValue)"
        guard sign.kind == .firstContact else { return HistoryFinding.impostorRequest.finding(evidence) }
        // New suppliers send invoices too, so a first contact only doubles the points of the request.
        return HistoryFinding.strangerRequest.finding(
            evidence, share: min(1, request.points / HistoryFinding.strangerRequest.kind.weight))
    }
}
