import DNSRecords
import MailAuthentication
import MailValues

/// Checks the records of one domain as a receiver would. In a cancelled task, the state is `unknown`.
struct RecordCheck: Sendable {
    typealias Record = DomainRecords.Record

    /// Of a larger pool, an evenly spaced sample is checked.
    static let addressesMost = 32
    private static let foundMost = 10
    private static let textOctetsLongest = 4096

    let domain: String
    let resolver: any DNSResolver

    /// Senders try the most preferred hosts first, so each of those must be ours.
    func mx(_ hosts: MailHosts) async -> Record {
        let names = Set((hosts.endpoints ?? []).flatMap(\.exchanges))
        var record = Record(purpose: .mx, name: domain, values: names.sorted().map { "10 \($0)" })
        var lookup = ProofLookup(resolver, hosts)
        let all = (await lookup.values { try await $0.mx(domain) } ?? [])
            .sorted { ($0.preference, $0.exchange) < ($1.preference, $1.exchange) }.prefix(Self.foundMost)
        record.found = all.map { "\($0.preference) \($0.exchange)" }
        record.state = all.isEmpty ? .missing : .ok
        for each in all where each.preference == all.first?.preference && !names.contains(each.exchange) {
            if await lookup.isMember(each.exchange) { continue }
            (record.state, record.problem) = (.wrong, "mail goes to another server first")
        }
        if lookup.hasFailed, record.state != .ok { (record.state, record.problem) = (.unknown, nil) }
        return record
    }

    /// - Parameter senders: Addresses and host names.
    func spf(senders: [String], include: String?) async -> Record {
        let terms = include.map { ["include:\($0)"] } ?? senders.map(Self.term)
        var record = Record(purpose: .spf, name: domain, values: [])
        guard let found = await texts(at: domain, beginning: "v=spf1") else { return record }
        record.found = found
        if !terms.isEmpty { record.values = [Self.spfText(adding: terms, to: record.found)] }
        let addresses = await addresses(of: senders)
        guard !addresses.isEmpty else { return await withoutAddresses(record, terms) }
        let outcomes = await withTaskGroup(of: (address: String, outcome: Outcome).self) { group in
            for address in addresses {
                group.addTask { (address.description, await results(from: address).spf.outcome) }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        let failure = outcomes.filter { $0.outcome.status != .pass }.min { $0.address < $1.address }
        guard let failure else {
            (record.state, record.values) = (.ok, record.found)
            return record
        }
        (record.state, record.problem) =
            Self.defect(failure.outcome) ?? (.wrong, "the record does not allow \(failure.address)")
        return record
    }

    func dkim(_ key: DKIMSigningKey, use: String) async -> Record {
        var record = Record(purpose: .dkim, name: key.recordName, values: [key.record], use: use)
        guard let found = await texts(at: key.recordName) else { return record }
        (record.found, record.state) = (found, .missing)
        guard !found.isEmpty else { return record }
        record.problem = await key.problemInDNS(resolver: resolver)
        record.state = record.problem == nil ? .ok : .wrong
        return record
    }

    /// The record of a parent domain counts too.
    func dmarc() async -> Record {
        var record = Record(purpose: .dmarc, name: "_dmarc.\(domain)", values: [])
        guard let found = await texts(at: record.name) else { return record }
        record.found = found
        (record.state, record.problem) =
            Self.defect(await results(from: Self.stranger).dmarc.outcome) ?? (.ok, nil)
        record.values = record.state == .ok || record.state == .unknown ? found : ["v=DMARC1; p=none"]
        if record.state == .missing, !record.found.isEmpty {
            (record.state, record.problem) = (.wrong, "there must be exactly one valid record")
        }
        return record
    }

    /// A domain has only one SPF record (RFC 7208 §3.2), so the senders of those that exist stay in it.
    static func spfText(adding terms: [String], to records: [String]) -> String {
        let present = records.flatMap { $0.split(separator: " ").dropFirst().map(String.init) }
        func isAll(_ term: String) -> Bool { term.lowercased().drop { "+-~?".contains($0) } == "all" }
        var seen: Set<String> = []
        let kept = (terms + present).filter { !isAll($0) && seen.insert($0.lowercased()).inserted }
        let end = records.isEmpty ? ["~all"] : Array(present.filter(isAll).prefix(1))
        return (["v=spf1"] + kept + end).joined(separator: " ")
    }

    private static let stranger = IPAddress.v4(0xC000_0201)

    private static func term(for sender: String) -> String {
        IPAddress(sender).map { "\($0.isV4 ? "ip4" : "ip6"):\($0)" } ?? "a:\(sender)"
    }

    /// Nil if there is a valid record.
    private static func defect(_ outcome: Outcome) -> (Record.State, String?)? {
        switch outcome.status {
        case .absent: (.missing, nil)
        case .temperror: (.unknown, nil)
        case .permerror: (.wrong, outcome.reason)
        case .pass, .fail, .softfail, .neutral, .policy: nil
        }
    }

    /// Behind a smarthost, the record must be valid and have the terms.
    private func withoutAddresses(_ record: Record, _ terms: [String]) async -> Record {
        var record = record
        let present = record.found.flatMap { $0.lowercased().split(separator: " ").map(String.init) }
        if let defect = Self.defect(await results(from: Self.stranger).spf.outcome) {
            (record.state, record.problem) = defect
        } else if let lacking = terms.first(where: { !present.contains($0) }) {
            (record.state, record.problem) = (.wrong, "the record lacks \(lacking)")
        } else if terms.isEmpty {
            record.problem = "only your provider can tell which servers the record must allow"
        } else {
            record.state = .ok
        }
        return record
    }

    private func addresses(of senders: [String]) async -> [IPAddress] {
        var (all, lookup) = ([IPAddress](), ProofLookup(resolver, MailHosts()))
        for sender in senders {
            let texts = IPAddress(sender) == nil ? await lookup.addresses(of: sender) : [sender]
            all += texts.compactMap { IPAddress($0) }
        }
        let count = min(all.count, Self.addressesMost)
        return (0..<count).map { all[$0 * all.count / count] }
    }

    private func results(from address: IPAddress) async -> AuthenticationResults {
        await AuthenticationResults.check(
            MessageContent([Array("From: postmaster@\(domain)\r\n\r\n".utf8)]),
            from: SessionIdentity(client: address, helloName: domain, reversePath: .null), trustedSealers: [],
            resolver: resolver, now: Timestamp(seconds: 0))
    }

    /// Nil if the lookup has failed.
    private func texts(at name: String, beginning start: String = "") async -> [String]? {
        var lookup = ProofLookup(resolver, MailHosts())
        let records = await lookup.values { try await $0.txt(name) } ?? []
        guard !lookup.hasFailed else { return nil }
        let all = records.map { String(decoding: $0.prefix(Self.textOctetsLongest), as: UTF8.self) }
        return Array(all.filter { $0.lowercased().hasPrefix(start) }.sorted().prefix(Self.foundMost))
    }
}
