import DNSRecords
import MailValues

package struct SPFResult: Sendable, Equatable {
    package let outcome: Outcome
    /// The domain that was checked, or nil if it is not a valid name.
    package let domain: String?
    /// The reverse path is null, so the HELO name was checked (RFC 7208 §2.4).
    package let isHello: Bool
    /// The client passes only because the record has `+all` or a network as wide.
    package internal(set) var allowsAll = false
}

/// One evaluation of `check_host()` (RFC 7208 §4), with the limits of §4.6.4.
struct SPFCheck {
    /// Terms that need DNS, in all records together. This also ends loops.
    static let lookupTermsMost = 10
    /// Terms whose lookup returns no records.
    static let voidLookupsMost = 2
    /// Hosts of one `mx` term.
    static let mxHostsMost = 10
    /// All records together. The standard has no limit, but §3.4 asks for 450 octets per record.
    static let recordOctetsMost = 64 * 1024

    private let client: IPAddress
    private let sender: Mailbox
    private let hello: String
    private let dns: Lookups
    private var lookupTerms = 0
    private var voidLookups = 0
    private var recordOctets = 0
    private var matchesEverybody = false
    private var reverseNames: ReverseNames?

    static func result(for session: SessionIdentity, _ dns: Lookups) async -> SPFResult {
        let mailbox = session.reversePath.mailbox
        let domain = DNSName.normalized(mailbox?.domain.name ?? session.helloName ?? "")
        let outcome: Outcome
        var allowsAll = false
        do throws(Outcome) {
            guard let domain else { throw Outcome(.absent, "the sender has no valid domain") }
            guard let client = session.client else { throw SessionIdentity.unknownClient }
            let sender = Mailbox(localPart: mailbox?.localPart ?? "postmaster", domain: Domain(domain))
            var check = SPFCheck(client, sender, hello: session.helloName ?? "unknown", dns)
            outcome = try await check.evaluate(domain)
            allowsAll = outcome.status == .pass && check.matchesEverybody
        } catch {
            outcome = error
        }
        return SPFResult(outcome: outcome, domain: domain, isHello: mailbox == nil, allowsAll: allowsAll)
    }

    private init(_ client: IPAddress, _ sender: Mailbox, hello: String, _ dns: Lookups) {
        self.client = client
        self.sender = sender
        self.hello = hello
        self.dns = dns
    }

    /// Throws `temperror` and `permerror`, which end the evaluation at any depth.
    private mutating func evaluate(_ domain: String) async throws(Outcome) -> Outcome {
        // RFC 7208 §4.3: a name with one label is not looked up.
        let texts = domain.utf8.contains(0x2E) ? try await dns.txt(domain).filter(SPFRecord.isSPF) : []
        guard let text = texts.first else { return Outcome(.absent, "\(domain) has no SPF record") }
        guard texts.count == 1 else { throw Outcome(.permerror, "\(domain) has more than one SPF record") }
        recordOctets += text.count
        guard recordOctets <= Self.recordOctetsMost else {
            throw Outcome(
                .permerror,
                "the SPF records of \(sender.domain) have more than \(Self.recordOctetsMost) octets")
        }
        let record = try SPFRecord(text, of: domain)
        for directive in record.directives {
            guard try await matches(directive.mechanism, in: domain) else { continue }
            if directive.status == .pass, directive.mechanism.matchesEverybody { matchesEverybody = true }
            return Outcome(
                directive.status, "\(client) matches \(directive.term.text) in the SPF record of \(domain)")
        }
        if let redirect = record.redirect { return try await follow(redirect, from: domain) }
        return Outcome(.neutral, "\(client) matches nothing in the SPF record of \(domain)")
    }

    /// RFC 7208 §5.2, §6.1: the target of `include` or `redirect` must have a record.
    private mutating func follow(
        _ target: SPFMacroString, from domain: String
    ) async throws(Outcome) -> Outcome {
        let name = try await beginLookup(target, in: domain)
        let outcome = try await evaluate(name)
        guard outcome.status != .absent else {
            throw Outcome(.permerror, "\(domain) refers to \(name), which has no SPF record")
        }
        return outcome
    }

    private mutating func matches(_ mechanism: SPFMechanism, in domain: String) async throws(Outcome) -> Bool
    {
        switch mechanism {
        case .all: return true
        case .network(let network): return network.contains(client)
        case .include(let target):
            if matchesNothing(target) { return false }
            return try await follow(target, from: domain).status == .pass
        case .exists(let target):
            let addresses = try await dns.addresses(beginLookup(target, in: domain), v4: true)
            if addresses.isEmpty { try countVoidLookup() }
            return !addresses.isEmpty
        case .a(let target, let lengths):
            let addresses = try await dns.addresses(beginLookup(target, in: domain), v4: client.isV4)
            if addresses.isEmpty { try countVoidLookup() }
            return addresses.contains(where: lengths.network(around: client).contains)
        case .mx(let target, let lengths):
            return try await hasMX(beginLookup(target, in: domain), in: lengths.network(around: client))
        case .ptr(let target):
            let name = try await beginLookup(target, in: domain)
            let names = try await clientNames()
            if names.hasNoRecord { try countVoidLookup() }
            return names.confirmed.contains { $0.isWithin(name) }
        }
    }

    private mutating func hasMX(_ name: String, in network: Network) async throws(Outcome) -> Bool {
        let hosts = try await dns.mx(name)
        if hosts.isEmpty { try countVoidLookup() }
        guard hosts.count <= Self.mxHostsMost else {
            throw Outcome(.permerror, "\(name) has more than \(Self.mxHostsMost) MX records")
        }
        for host in hosts.sorted(by: { $0.preference < $1.preference }) {
            let addresses = try await dns.addresses(host.exchange, v4: client.isV4)
            if addresses.contains(where: network.contains) { return true }
        }
        return false
    }

    /// RFC 7208 §5.5: DNS errors are ignored here, because the client controls these names.
    private mutating func clientNames() async throws(Outcome) -> ReverseNames {
        if let reverseNames { return reverseNames }
        let names = await ReverseNames(of: client, stopsAtFirst: false, dns)
        if Task.isCancelled { throw Outcome(.temperror, "the DNS lookup of the client's name timed out") }
        reverseNames = names
        return names
    }

    /// Counts a term that needs DNS, and returns the name to look up.
    private mutating func beginLookup(
        _ target: SPFMacroString?, in domain: String
    ) async throws(Outcome) -> String {
        let needsClientName = target?.needsClientName == true
        lookupTerms += needsClientName ? 2 : 1
        guard lookupTerms <= Self.lookupTermsMost else {
            throw Outcome(
                .permerror,
                "the SPF record of \(sender.domain) needs more than \(Self.lookupTermsMost) DNS lookups")
        }
        if needsClientName { _ = try await clientNames() }
        // The empty name has no records.
        if matchesNothing(target) { return "" }
        return target?.name { value(of: $0, in: domain) } ?? domain
    }

    /// RFC 8616 §4: a term that needs the local part matches nothing if that is not ASCII.
    private func matchesNothing(_ target: SPFMacroString?) -> Bool {
        target?.needsLocalPart == true && sender.localPart.utf8.contains { $0 >= 0x80 }
    }

    private mutating func countVoidLookup() throws(Outcome) {
        voidLookups += 1
        guard voidLookups > Self.voidLookupsMost else { return }
        throw Outcome(
            .permerror,
            "more than \(Self.voidLookupsMost) DNS lookups for the SPF record of \(sender.domain) found nothing"
        )
    }

    /// RFC 7208 §7.3.
    private func value(of letter: SPFMacro.Letter, in domain: String) -> String {
        switch letter {
        case .sender: return sender.description
        case .localPart: return sender.localPart
        case .senderDomain: return sender.domain.name
        case .domain: return domain
        case .address: return client.isV4 ? client.description : String(client.reversedLabels.reversed())
        case .addressFamily: return client.isV4 ? "in-addr" : "ip6"
        case .hello: return hello
        case .clientName:
            let names = reverseNames?.confirmed ?? []
            if names.contains(domain) { return domain }
            return names.first { $0.isWithin(domain) } ?? names.first ?? "unknown"
        }
    }
}
