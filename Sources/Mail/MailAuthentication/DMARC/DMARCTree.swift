import MailValues

/// The DNS tree walks for one message (RFC 9989 §4.10). Names must be normalized, and each is looked up once.
struct DMARCTree: Sendable {
    /// Lookups of one walk (RFC 9989 §4.10).
    static let lookupsMost = 8

    private let dns: Lookups
    private var known: [String: Result<DMARCRecord?, Outcome>] = [:]

    init(_ dns: Lookups) { self.dns = dns }

    /// The record of the author domain, its organizational domain or its public suffix (RFC 9989 §4.10.1).
    mutating func policyRecord(
        for author: String
    ) async throws(Outcome) -> (domain: String, record: DMARCRecord)? {
        if let record = try await record(at: author) { return (author, record) }
        let organization = try await organizationalDomain(of: author)
        if case .success(let record?) = known[organization] { return (organization, record) }
        return try await highestRecord(from: author)
    }

    /// RFC 9989 §4.10.2.
    mutating func organizationalDomain(of domain: String) async throws(Outcome) -> String {
        guard let (name, record) = try await highestRecord(from: domain) else { return domain }
        guard record.isPublicSuffix else { return name }
        return Self.labels(domain).suffix(Self.labels(name).count + 1).joined(separator: ".")
    }

    private mutating func highestRecord(from domain: String) async throws(Outcome) -> (String, DMARCRecord)? {
        let parents = domain.withOctets { name in
            name.indices.dropLast().filter { name[$0] == 0x2E }.suffix(Self.lookupsMost - 1).map {
                String(decoding: name[($0 + 1)...], as: UTF8.self)
            }
        }
        var highest: (String, DMARCRecord)?
        for name in [domain] + parents {
            guard let record = try await record(at: name) else { continue }
            highest = (name, record)
            if record.endsTreeWalk { break }
        }
        return highest
    }

    /// Several records at one name count as none.
    private mutating func record(at domain: String) async throws(Outcome) -> DMARCRecord? {
        if let result = known[domain] { return try result.get() }
        let result: Result<DMARCRecord?, Outcome>
        do {
            let records = try await dns.txt("_dmarc.\(domain)").compactMap(DMARCRecord.init)
            result = .success(records.count == 1 ? records[0] : nil)
        } catch {
            result = .failure(error)
        }
        known[domain] = result
        return try result.get()
    }

    private static func labels(_ name: String) -> [Substring] { name.split(separator: ".") }
}
