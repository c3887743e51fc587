import BlockLists
import DNSRecords
import DNSResolution
package import FilterValues
import MailValues
import MessageAnalysis
package import NodeConfiguration
import OpenRelays
import Reputation
import Synchronization
import Timers

/// Adds up the evidence that a client is an open relay, and blocks it.
package final class OpenRelayPart: FilterPart {
    static let exchangersLifetime = Duration.seconds(300)
    static let exchangerDomainsMost = 4096

    struct Plan: Sendable {
        var mode = CheckMode.off
        /// False if this part or the whole filter only watches.
        var mayBlock = false
        var blockTime = Duration.zero
        var traps: Set<String> = []
        var contact = ""
    }

    let environment: FilterEnvironment
    let lists: ListPart
    let history = Mutex(RelayHistory())
    /// The hosts that other members report, with the end of their blocks.
    let reported = LookupQueue<(host: IPAddress, until: Timestamp)>()
    private let current = Mutex(Plan())
    private let exchangers = Mutex<[Domain: (hosts: MailExchangers?, expires: Timestamp)]>([:])

    package init(_ environment: FilterEnvironment, lists: ListPart) {
        self.environment = environment
        self.lists = lists
        environment.relayBlocks?.watchRelays { [reported, clock = environment.clock] in
            reported.add(($0, clock() + $1))
        }
    }

    var plan: Plan { current.withLock { $0 } }

    package func adopt(_ configuration: Configuration) {
        let (mode, settings) = (configuration.filter.mode, configuration.filter.relays)
        let plan = Plan(
            mode: mode == .off ? .off : settings.mode, mayBlock: mode == .on && settings.mode == .on,
            blockTime: settings.blockTime, traps: Set(settings.traps.map { $0.description.lowercased() }),
            contact: configuration.postmaster.description)
        current.withLock { $0 = plan }
    }

    /// Looks up the MX hosts of the recipient's domain, if the message looks relayed.
    package func query(for message: ExaminedMessage) -> Query? {
        let now = environment.clock()
        guard let resolver = environment.resolver, suspect(in: message.context) != nil,
            let domain = Self.recipientDomain(message.context),
            exchangers.withLock({ $0[domain]?.expires ?? now }) <= now,
            RelayedHop(message.view, message.context) != nil
        else { return nil }
        return { [self] in
            let (hosts, isOverloaded) = await DNSOverload.outlast {
                await Timeout.run(within: lists.plan.settings.timeout) {
                    await MailExchangers(of: domain, resolver: resolver)
                }
            }
            guard !isOverloaded else {
                return CheckResult(findings: [], skipped: [.dnsOverload("open relays")])
            }
            exchangers.withLock { known in
                if known.count >= Self.exchangerDomainsMost { known = [:] }
                known[domain] = (hosts ?? known[domain]?.hosts, now + Self.exchangersLifetime)
            }
            return CheckResult()
        }
    }

    package func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        let (mode, context) = (plan.mode, message.context)
        guard mode != .off, context.direction == .incoming else { return }
        func finding(_ kind: FindingKind, _ evidence: String, _ reason: Finding.HardReason? = nil) -> Finding
        {
            Finding(
                kind.name, weight: kind.weight, evidence: evidence, cause: kind.cause, hardReason: reason,
                isWatched: mode == .watch)
        }
        if hitsTrap(context) {
            result.findings.append(finding(OpenRelayConfiguration.trap, "sent to a spam trap"))
        }
        guard let host = context.client else { return }
        if state(of: host).isBlocked {
            let text = "\(host) is blocked; see `chappe relay report \(host)`"
            result.findings.append(finding(OpenRelayConfiguration.open, text, .openRelay))
        } else if let signs = signs(in: message, result),
            let evidence = evidence(against: host, signs, message, result)
        {
            if evidence.isEnough {
                result.findings.append(finding(OpenRelayConfiguration.open, evidence.summary, .openRelay))
            } else if signs[.chain] >= RelayEvidence.strong {
                result.findings.append(finding(OpenRelayConfiguration.suspected, evidence.summary))
            }
        }
    }

    package func decided(
        _ message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction]
    ) {
        guard let host = suspect(in: message.context), !state(of: host).isBlocked else { return }
        let now = environment.clock()
        guard let signs = signs(in: message, result) else {
            if actions.allSatisfy({ $0 == .accept }) {
                history.withLock { $0.countGood(from: host, now: now) }
            }
            return
        }
        let isStopped = actions.contains { [.hold, .quarantine, .reject, .discard].contains($0) }
        if plan.mayBlock, isStopped,
            result.findings.contains(where: { $0.hardReason == .openRelay && !$0.isWatched }),
            let evidence = evidence(against: host, signs, message, result), evidence.isEnough
        {
            block(host, for: evidence, until: now + plan.blockTime, message: message)
        } else if signs.points > 0 {
            let (sender, isSpam) = (
                message.context.reversePath?.mailbox?.domain, isStopped || actions.contains(.tag)
            )
            history.withLock { $0.add(signs, from: host, sender: sender, isSpam: isSpam, now: now) }
        }
    }

    func state(of host: IPAddress) -> RelayBlockState {
        environment.relayBlocks?.relayState(of: host) ?? .free
    }

    /// A private address may be a load balancer that hides all clients. Loopback is protected by default.
    static func canBeBlocked(_ host: IPAddress) -> Bool {
        host.isPubliclyDialable || host.specialPurpose == .loopback
    }

    /// The client, if it is one against which evidence is collected.
    private func suspect(in context: MailContext) -> IPAddress? {
        guard context.direction == .incoming, context.forwarder == nil, let host = context.client,
            plan.mode != .off, Self.canBeBlocked(host), state(of: host) != .exempt
        else { return nil }
        return host
    }

    /// The signs in the message itself. Nil if the client has a right to send it.
    private func signs(in message: ExaminedMessage, _ result: CheckResult) -> RelayEvidence? {
        let context = message.context
        guard result.spfDomain == nil, result.circumstances.subtracting(.bounce).isEmpty,
            let host = suspect(in: context)
        else { return nil }
        let exchangers = Self.recipientDomain(context).flatMap { domain in
            self.exchangers.withLock { $0[domain]?.hosts }
        }
        if exchangers?.includes(host, named: context.reverseName) == true { return nil }
        var signs = RelayEvidence()
        let isVerified = exchangers != nil && !result.skipped.contains { $0.check == "spf" }
        RelayedHop(message.view, context)?.add(to: &signs, isVerified: isVerified)
        if hitsTrap(context) { signs.add(.trap, RelayEvidence.strong, "it sent mail to a spam trap") }
        return signs
    }

    /// Adds what is known about the host. Nil if it mostly sends good mail.
    private func evidence(
        against host: IPAddress, _ signs: RelayEvidence, _ message: ExaminedMessage, _ result: CheckResult
    ) -> RelayEvidence? {
        guard let earlier = earlierEvidence(against: host) else { return nil }
        var evidence = signs
        evidence.merge(earlier)
        evidence.add(lists.hits(for: host, behind: result.findings))
        evidence.add(message.context.reverseName, of: host)
        if let name = message.context.helloName { evidence.add(helloName: name) }
        return evidence
    }

    func earlierEvidence(against host: IPAddress) -> RelayEvidence? {
        let record = history.withLock { $0.record(of: host, now: environment.clock()) }
        var evidence = record.evidence
        if [.reported, .blockedByOthers].contains(state(of: host)) { evidence.addReport() }
        return record.isMostlyGood ? nil : evidence
    }

    /// Honest servers send bounces to forged addresses, so a bounce does not count.
    private func hitsTrap(_ context: MailContext) -> Bool {
        let traps = plan.traps
        return !traps.isEmpty && context.reversePath != .null
            && context.addresses.contains {
                traps.contains($0.description.lowercased())
            }
    }

    private static func recipientDomain(_ context: MailContext) -> Domain? {
        context.names(ofRecipient: 0).last?.domain
    }
}
