import DNSRecords
import MailValues
import QueueEngine
import RoutingPolicy
import TransportSecurity

/// Decides which MX hosts of a domain may get its mail, and how each must prove who it is.
///
/// DANE comes before MTA-STS (RFC 8461 §2). The operator's `verify` comes before both.
struct PolicyDecision {
    /// A host that may not be used.
    struct Skipped: Equatable {
        var host: String
        var reply: Reply
    }

    let domain: String
    let requirement: TLSRequirement
    let usesDANE: Bool
    let usesSTS: Bool
    /// False if the policies do not apply. Reports waive them, so their own sessions are not reported (RFC 8460 §3).
    let isReported: Bool
    private let requiresDANE: Bool
    private let configured: RouteTLS

    /// Names besides the host's own that a certificate may have.
    private var domainNames: [String] = []
    private var isMXSigned = false
    private var hasMX = true
    private(set) var sts = STSLookup(timeToLive: DestinationSearch.longestLife)
    private(set) var skipped: [Skipped] = []
    /// For the domain's TLS report.
    private(set) var failures: [TLSSessionResult] = []

    init(_ domain: Domain, _ requirement: TLSRequirement, _ settings: DeliverySettings) {
        self.domain = (domain.aLabel ?? domain).name
        self.requirement = requirement
        configured = settings.routes.tls(for: domain)
        let security = settings.security
        // REQUIRETLS mail cannot be delivered without the policies, so it uses them even if they are turned off.
        let isStrict = requirement == .required
        let follows = requirement == .standard && configured != .none && !security.ignores(domain)
        isReported = security.reportSender != nil && (follows || isStrict)
        requiresDANE = security.requiresDANE(domain)
        usesDANE = requiresDANE || isStrict || (follows && security.usesDANE && configured != .verify)
        usesSTS = !requiresDANE && (isStrict || (follows && security.usesSTS))
    }

    /// The mode for hosts without a policy.
    var tls: RouteTLS { requirement == .required ? .verify : configured }

    mutating func learn(_ mx: DNSAnswer<MXRecord>) {
        (isMXSigned, hasMX) = (mx.isSecure, !mx.values.isEmpty)
        if isMXSigned { domainNames = [domain] + (mx.canonicalName.map { [$0] } ?? []) }
    }

    mutating func learn(_ lookup: STSLookup) {
        sts = lookup
        if let failure = lookup.failure { failures.append(TLSSessionResult(.sts, failure: failure)) }
    }

    mutating func note(_ error: DNSError, host: String?) {
        guard case .bogus(let detail) = error else { return }
        failures.append(TLSSessionResult(.tlsa, host: host, failure: TLSFailure(.dnssecInvalid, detail)))
    }

    /// Nil if the host may not be used.
    mutating func policy(for host: String, tlsa: Result<DANEPolicy?, DNSError>) -> HostPolicy? {
        let dane: DANEPolicy?
        do { dane = try tlsa.get() } catch {
            note(error, host: host)
            return skip(host, "The TLSA lookup for \(host) failed: \(error)")  // RFC 7672 §2.1.2
        }
        let usable = dane.flatMap { $0.usableRecords.isEmpty ? nil : policy($0) }
        if let usable, isMXSigned { return usable }
        if let dane, usable == nil {
            let failure = TLSFailure(.tlsaInvalid, "no TLSA record is usable for SMTP")
            failures.append(TLSSessionResult(.tlsa, tlsa: dane, host: host, failure: failure))
        }
        guard !requiresDANE else {
            let text =
                isMXSigned ? "\(host) has no usable signed TLSA record" : "the MX records are not signed"
            failures.append(TLSSessionResult(.tlsa, host: host, failure: TLSFailure(.daneRequired, text)))
            return skip(host, "DANE is required for \(domain), but \(text)")
        }
        return policyBySTS(for: host, otherwise: usable ?? dane.map { .unusableTLSA($0) } ?? HostPolicy.none)
    }

    /// The answer if every host was skipped.
    var obstacle: DestinationAnswer? {
        let reply = skipped.first { !$0.reply.isPermanent }?.reply ?? skipped.first?.reply
        return reply.map { $0.isPermanent ? .never($0) : .notNow($0) }
    }

    private func policy(_ dane: DANEPolicy) -> HostPolicy {
        let others = dane.checksNames ? domainNames.filter { $0 != dane.baseDomain } : []
        return .dane(dane, names: [dane.baseDomain] + others, isMXSigned: isMXSigned)
    }

    private mutating func policyBySTS(for host: String, otherwise: HostPolicy) -> HostPolicy? {
        guard !sts.isPostponed else {
            return skip(host, "The MTA-STS policy of \(domain) is not downloaded yet")
        }
        // RFC 8689 §4.2.1
        let needsProof = requirement == .required && hasMX && !isMXSigned
        guard let policy = sts.policy, policy.mode != .none else {
            return needsProof ? skipUnproved(host) : otherwise
        }
        guard policy.allows(host: host) else {
            let failure = TLSFailure(.hostMismatch, "the policy does not list this MX host")
            failures.append(TLSSessionResult(.sts, host: host, failure: failure))
            if policy.mode == .enforce {
                return skip(host, "The MTA-STS policy of \(domain) does not list \(host)")
            }
            return needsProof ? skipUnproved(host) : otherwise
        }
        if case .dane = otherwise { return otherwise }
        let isEnforced = policy.mode == .enforce || tls == .verify
        return isEnforced || otherwise == .none ? .sts(isEnforced: isEnforced) : otherwise
    }

    private mutating func skipUnproved(_ host: String) -> HostPolicy? {
        let text =
            "REQUIRETLS: neither DNSSEC nor an MTA-STS policy confirms that \(host) is a host of \(domain)"
        guard sts.failure == nil, !sts.isUncertain else { return skip(host, text) }
        skipped.append(
            Skipped(host: host, reply: Reply(550, EnhancedStatus(5, 7, 10), text.printable(limit: 500))))
        return nil
    }

    private mutating func skip(_ host: String, _ text: String) -> HostPolicy? {
        skipped.append(Skipped(host: host, reply: Reply(451, .securityFailure, text.printable(limit: 500))))
        return nil
    }
}

extension EnhancedStatus {
    /// RFC 3463 §3.8: a cryptographic failure, here of DNSSEC or of a TLS policy.
    static let securityFailure = EnhancedStatus(4, 7, 5)
}
