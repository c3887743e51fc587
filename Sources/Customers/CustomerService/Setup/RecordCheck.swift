import DNSRecords
import MailAuthentication
import MailValues

/// Checks the records of one domain as a receiver would. In a cancelled task, the state is `unknown`.
struct RecordCheck: Sendable {
    typealias Record = DomainRecords.Record

    /// An address that is reserved, so that no record has a reason to allow it.
    static let stranger = IPAddress.v4(0xF000_0001)
    private static let policies = ["p=none", "p=quarantine", "p=reject"]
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
        for each in all where record.state == .ok {
            let (host, isFirst) = (each.exchange, each.preference == all.first?.preference)
            if host.isEmpty {
                (record.state, record.problem) = (
                    .wrong, "the record with the host \".\" says that the domain accepts no mail"
                )
            } else if !names.contains(host), await !lookup.isMember(host) {
                if isFirst { record.state = .wrong }
                record.problem =
                    isFirst
                    ? "mail goes to another server first" : "mail can also go to \(host), past our filter"
            } else if await lookup.values({ try await $0.addressesV4(host) }) == nil, isFirst {
                (record.state, record.problem) = (.wrong, "\(host) is not in the DNS; tell your provider")
            }
        }
        if lookup.hasFailed, record.state != .ok { (record.state, record.problem) = (.unknown, nil) }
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
        guard record.state != .unknown else { return record }
        // A wildcard can put other texts at this name.
        let own = found.filter {
            $0.lowercased().firstRange(of: "dmarc") != nil || Self.policy(in: $0) != nil
        }
        if own.count > 1 || own.contains(where: { !Self.isSound($0) })
            || record.state == .missing && !own.isEmpty
        {
            (record.state, record.problem) = (.wrong, "there must be exactly one valid record")
        }
        record.values = record.state == .ok ? own : [Self.dmarcText(replacing: own)].compactMap { $0 }
        if record.state != .ok, record.values.isEmpty {
            record.problem = "p must be none, quarantine or reject"
        }
        return record
    }

    private static func tags(of text: String) -> [String] {
        text.replacing(" =", with: "=").replacing("= ", with: "=").replacing(", ", with: ",")
            .split { "; \t\"".contains($0) }.map(String.init)
    }

    /// Its place in `policies`.
    private static func policy(in text: String) -> Int? {
        policies.lastIndex(where: tags(of: text.lowercased()).contains)
    }

    /// Receivers take a record with a misspelt policy for `p=none`, or use that of the parent domain.
    private static func isSound(_ text: String) -> Bool {
        let parts = text.filter { !$0.isWhitespace }.split(separator: ";")
        return parts.first?.dropFirst() == "=DMARC1" && parts.contains { policies.contains($0.lowercased()) }
    }

    /// Keeps the strictest record, with all its tags. Nil if no policy can be read.
    private static func dmarcText(replacing records: [String]) -> String? {
        guard let strictest = records.max(by: { policy(in: $0) ?? -1 < policy(in: $1) ?? -1 }) else {
            return "v=DMARC1; p=none"
        }
        let others = tags(of: strictest).filter {
            $0.contains("=") && !["v=", "p="].contains($0.lowercased().prefix(2))
        }
        return policy(in: strictest).map { (["v=DMARC1", policies[$0]] + others).joined(separator: "; ") }
    }

    /// Nil if there is a valid record.
    static func defect(_ outcome: Outcome) -> (Record.State, String?)? {
        switch outcome.status {
        case .absent: (.missing, nil)
        case .temperror: (.unknown, nil)
        case .permerror: (.wrong, outcome.reason)
        case .pass, .fail, .softfail, .neutral, .policy: nil
        }
    }

    func results(from address: IPAddress) async -> AuthenticationResults {
        await AuthenticationResults.check(
            MessageContent([Array("From: postmaster@\(domain)\r\n\r\n".utf8)]),
            from: SessionIdentity(client: address, helloName: domain, reversePath: .null), trustedSealers: [],
            resolver: resolver, now: Timestamp(seconds: 0))
    }

    /// Nil if the lookup has failed.
    func texts(at name: String, beginning start: String = "") async -> [String]? {
        var lookup = ProofLookup(resolver, MailHosts())
        let records = await lookup.values { try await $0.txt(name) } ?? []
        guard !lookup.hasFailed else { return nil }
        let all = records.map { String(decoding: $0.prefix(Self.textOctetsLongest), as: UTF8.self) }
        return Array(all.filter { $0.lowercased().hasPrefix(start) }.sorted().prefix(Self.foundMost))
    }
}
