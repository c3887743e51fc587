import MailValues
import Pacing
import QueueEngine
import RoutingPolicy

/// Limits the sender's domain or the mailing that a reply blames, instead of the source address.
extension DispatchState {
    func isBlamed(_ stream: MailStream) -> Bool { !blamedOrigins(of: stream).isEmpty }

    func blamedKeys(_ domain: DomainIndex, _ destination: Destination) -> [PaceKey] {
        guard !pacer.blamed.isEmpty else { return [] }
        let stream = scheduler.stream(domain).map { scheduler.streams[$0].stream }
        var origins = stream.map { blamedOrigins(of: $0) } ?? []
        if stream?.forwarder == nil, pacer.blamed.contains(.sharedDomain) { origins.append(.sharedDomain) }
        return origins.map(destination.paceKey(of:))
    }

    /// Counts a reply that blames the message of an entry.
    ///
    /// - Returns: The rule if it begins, and a record for the other nodes if it is in force.
    mutating func blame(
        _ key: PaceKey, for reply: Reply, to work: Work, now: Timestamp
    ) -> (begun: ReplyRule?, record: [UInt8]?) {
        let (begun, domain) = (pacer.learn(from: reply, key, now: now), scheduler.domainIndex(work.slot))
        let record = pacer.blameRecord(of: key, now: now)
        if begun != nil { separateBlamed(key) }
        // Its hosts were not known when the rule began.
        if record != nil, key.origin != .sharedDomain, isMixed(domain) { sortAgain([domain]) }
        return (begun, record)
    }

    /// Takes the blamed mail out of the queues that it shares with other mail.
    mutating func separateBlamed(_ key: PaceKey) {
        let mixed = domains(of: [key.provider]).filter { domain in
            guard isMixed(domain) else { return false }
            let stream = scheduler.stream(domain).map { scheduler.streams[$0].stream }
            return key.origin.belongs(to: stream?.forwarder ?? stream?.tenant)
        }
        sortAgain(mixed)
    }

    private func isMixed(_ domain: DomainIndex) -> Bool {
        scheduler.stream(domain).map { scheduler.streams[$0].stream.isMixed } ?? true
    }

    private func blamedOrigins(of stream: MailStream) -> [PaceKey.Origin] {
        guard !pacer.blamed.isEmpty, !stream.isMixed else { return [] }
        let (domain, link) = (stream.origin(blamedFor: .domain), stream.origin(blamedFor: .link))
        return (domain == link ? [domain] : [domain, link]).filter(pacer.blamed.contains)
    }
}

extension MailStream {
    /// Whether a reply names a domain that all tenants use, and not the sender's own.
    ///
    /// The domain of an address does not count, because many hosts repeat the envelope sender in each refusal.
    func isSharedDomain(namedIn reply: Reply, _ provider: ProviderName) -> Bool {
        let shared = Set([provider.domain, provider.returnPath?.domain].compactMap { $0?.name })
        guard !shared.isEmpty, forwarder == nil else { return false }
        let words = reply.text.lowercased().split { !$0.isLetter && !$0.isNumber && !"-.@".contains($0) }
        let names = Set(words.map { String($0.last == "." ? $0.dropLast() : $0) })
        let namesOwn = senderDomain.map { names.subtracting(shared).contains($0.name) } ?? false
        return !namesOwn && !names.isDisjoint(with: shared)
    }

    /// The mail that a reply about one of its messages limits. It never includes the mail of another tenant.
    ///
    /// The envelope names neither the DKIM domain nor the links. `senderDomain` stands for the first, and the
    /// mailing for the second.
    func origin(blamedFor blame: ReplyRule.Blame) -> PaceKey.Origin {
        let domain = senderDomain.map { "the domain \($0)" } ?? "the empty sender"
        let subject =
            switch (forwarder, blame, label) {
            case (_?, _, _): "the forwards"
            case (nil, .link, let label?): "the mailing \(label)"
            case (nil, .link, nil): "\(domain) without a mailing"
            case (nil, .domain, _), (nil, .address, _): domain
            }
        return .blamed(subject + PaceKey.Origin.suffix(of: forwarder ?? tenant))
    }
}

extension PaceKey.Origin {
    /// All mail except forwards. It lacks the `suffix`, so it belongs to no tenant.
    static let sharedDomain = Self.blamed("the shared domain")

    /// No tenant's name contains a space, so a label cannot imitate it.
    fileprivate static func suffix(of tenant: String?) -> String { " of \(tenant ?? "the operator")" }

    fileprivate func belongs(to tenant: String?) -> Bool { description.hasSuffix(Self.suffix(of: tenant)) }
}

extension Destination {
    func paceKey(of origin: PaceKey.Origin) -> PaceKey {
        PaceKey(origin, provider: paceProvider, isRoute: !isFromDNS)
    }
}
