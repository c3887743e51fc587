import DNSRecords
import MailAuthentication
import MailValues

extension RecordCheck {
    /// Of a larger pool, an evenly spaced sample is checked.
    static let addressesMost = 32

    /// - Parameter senders: Addresses and host names.
    func spf(senders: [String], include: String?) async -> Record {
        let terms = include.map { ["include:\($0)"] } ?? senders.map(Self.term)
        var record = Record(purpose: .spf, name: domain, values: [])
        guard let found = await texts(at: domain, beginning: "v=spf1") else { return record }
        record.found = found
        let addresses = await addresses(of: senders)
        if let fault = await faultForStrangers() {
            (record.state, record.problem) = fault
        } else if !addresses.isEmpty {
            (record.state, record.problem) = await state(for: addresses)
        } else if let host = senders.first {
            record.problem = "the DNS gives no address for \(host); tell your provider"
        } else {
            (record.state, record.problem) = Self.stateBehindSmarthost(found, terms)
        }
        if record.state == .ok {
            record.values = found
        } else if !terms.isEmpty {
            // Addresses need none of the ten lookups that a record may cause.
            let literal =
                include == nil && !addresses.isEmpty ? [addresses.map { Self.term(for: "\($0)") }] : []
            await advise(&record, addingOneOf: [terms] + literal)
        }
        return record
    }

    /// A stranger matches no term, so its check finds a defect in any of them.
    private func faultForStrangers() async -> (Record.State, String?)? {
        let outcome = await results(from: Self.stranger).spf.outcome
        return outcome.status == .pass
            ? (.wrong, "the record allows every server in the world") : Self.defect(outcome)
    }

    private func state(for addresses: [IPAddress]) async -> (Record.State, String?) {
        let count = min(addresses.count, Self.addressesMost)
        let outcomes = await withTaskGroup(of: (address: String, outcome: Outcome).self) { group in
            for address in (0..<count).map({ addresses[$0 * addresses.count / count] }) {
                group.addTask { (address.description, await results(from: address).spf.outcome) }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        let failure = outcomes.filter { $0.outcome.status != .pass }.min { $0.address < $1.address }
        guard let failure else { return (.ok, nil) }
        return Self.defect(failure.outcome) ?? (.wrong, "the record does not allow \(failure.address)")
    }

    private static func stateBehindSmarthost(_ found: [String], _ terms: [String]) -> (Record.State, String?)
    {
        guard !terms.isEmpty else {
            return (.unknown, "only your provider can tell which servers the record must allow")
        }
        let present = found.flatMap { $0.lowercased().split(separator: " ").map(String.init) }
        return terms.first { !present.contains($0) }.map { (.wrong, "the record lacks \($0)") } ?? (.ok, nil)
    }

    /// Tries each advice first, because a broken record would also harm the domain's other senders.
    private func advise(_ record: inout Record, addingOneOf choices: [[String]]) async {
        var obstacle: String?
        for terms in choices {
            let text = Self.spfText(adding: terms, to: record.found)
            let trial = RecordCheck(
                domain: domain, resolver: DraftResolver(resolver, name: domain, text: text))
            guard case (.wrong, let problem)? = await trial.faultForStrangers() else {
                return record.values = [text]
            }
            obstacle = problem
        }
        record.problem =
            "the record needs \(choices[0].joined(separator: " ")), but first correct this: \(obstacle ?? "it is not valid")"
    }

    /// A domain has only one SPF record (RFC 7208 §3.2), so the senders of those that exist stay in it.
    private static func spfText(adding terms: [String], to records: [String]) -> String {
        func isAll(_ term: String) -> Bool { term.lowercased().drop { "+-~?".contains($0) } == "all" }
        let redirect = "redirect="
        let lists = records.map { $0.split(separator: " ").dropFirst().map(String.init) }
        let present = lists.flatMap { list in
            list.prefix { !isAll($0) }.map { term in
                // Another record's `all` would turn it off (RFC 7208 §6.1).
                let isMerged =
                    lists.count > 1 && !list.contains(where: isAll) && term.lowercased().hasPrefix(redirect)
                return isMerged ? "include:" + term.dropFirst(redirect.count) : term
            }
        }
        var seen: Set<String> = []
        let kept = (terms + present).filter { seen.insert($0.lowercased()).inserted }
        let end = lists.joined().first(where: isAll).map { "-~?".contains($0.prefix(1)) ? $0 : "~all" }
        return (["v=spf1"] + kept + (end.map { [$0] } ?? (lists.count == 1 ? [] : ["~all"]))).joined(
            separator: " ")
    }

    private static func term(for sender: String) -> String {
        IPAddress(sender).map { "\($0.isV4 ? "ip4" : "ip6"):\($0)" } ?? "a:\(sender)"
    }

    private func addresses(of senders: [String]) async -> [IPAddress] {
        var (all, lookup) = ([IPAddress](), ProofLookup(resolver, MailHosts()))
        for sender in senders {
            let texts = IPAddress(sender) == nil ? await lookup.addresses(of: sender) : [sender]
            all += texts.compactMap { IPAddress($0) }
        }
        return all
    }
}

/// The DNS as it would be with one TXT record replaced.
private final class DraftResolver: DNSResolver {
    private let real: any DNSResolver
    private let name: String
    private let text: String

    init(_ real: any DNSResolver, name: String, text: String) {
        (self.real, self.name, self.text) = (real, name, text)
    }

    func txt(_ name: String) async throws(DNSError) -> DNSAnswer<[UInt8]> {
        guard name == self.name else { return try await real.txt(name) }
        return DNSAnswer(values: [Array(text.utf8)], isSecure: false, timeToLive: .zero)
    }

    func mx(_ name: String) async throws(DNSError) -> DNSAnswer<MXRecord> { try await real.mx(name) }
    func addressesV4(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await real.addressesV4(name)
    }
    func addressesV6(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        try await real.addressesV6(name)
    }
    func names(of address: IPAddress) async throws(DNSError) -> DNSAnswer<String> {
        try await real.names(of: address)
    }
}
