package struct DMARCResult: Sendable, Equatable {
    package let outcome: Outcome
    /// The domain in the From field.
    package let domain: String?
    /// Nil unless the status is `pass` or `fail`.
    package let policy: DMARCPolicy?
}

/// Checks whether SPF or DKIM authenticates the domain in the From field (RFC 9989 §5.3).
struct DMARCCheck: Sendable {
    private struct Discovery {
        let author: String
        let record: DMARCRecord
        let policy: DMARCPolicy
    }

    private struct Identifier {
        let method: String
        let domain: String?
        let outcome: Outcome
        let isStrict: Bool
    }

    private let author: String?
    private let discovery: Result<Discovery, Outcome>
    private var tree: DMARCTree

    /// Does all lookups for the author domain, while SPF and DKIM are still running.
    ///
    /// Otherwise a forger could use up the time with a slow domain of their own, and turn `fail` into `temperror`.
    init(author: String?, _ dns: Lookups) async {
        self.author = author
        var tree = DMARCTree(dns)
        let discovery: Result<Discovery, Outcome>
        do { discovery = .success(try await Self.discover(author, &tree, dns)) } catch {
            discovery = .failure(error)
        }
        self.discovery = discovery
        self.tree = tree
    }

    mutating func result(spf: SPFResult, dkim: [DKIMResult]) async -> DMARCResult {
        do {
            let found = try discovery.get()
            var identifiers = dkim.map {
                Identifier(
                    method: "DKIM", domain: $0.domain, outcome: $0.outcome,
                    isStrict: found.record.isDKIMStrict)
            }
            identifiers.append(
                Identifier(
                    method: "SPF", domain: spf.domain, outcome: spf.outcome,
                    isStrict: found.record.isSPFStrict))
            let outcome = try await align(identifiers, with: found.author)
            return DMARCResult(outcome: outcome, domain: author, policy: found.policy)
        } catch {
            return DMARCResult(outcome: error, domain: author, policy: nil)
        }
    }

    private static func discover(
        _ author: String?, _ tree: inout DMARCTree, _ dns: Lookups
    ) async throws(Outcome) -> Discovery {
        guard let author else {
            throw Outcome(.permerror, "the message does not have exactly one valid From domain")
        }
        guard let (domain, record) = try await tree.policyRecord(for: author) else {
            throw Outcome(.absent, "\(author) has no DMARC record")
        }
        let isSubdomain = domain != author
        let exists = isSubdomain && record.hasPolicyForMissingDomains ? try await dns.exists(author) : true
        guard let policy = record.policy(isSubdomain: isSubdomain, exists: exists) else {
            throw Outcome(.permerror, "the DMARC record of \(domain) has no valid policy")
        }
        // The tree keeps an error and throws it again if alignment depends on this walk.
        _ = try? await tree.organizationalDomain(of: author)
        return Discovery(author: author, record: record, policy: policy)
    }

    /// Throws `temperror` if a DNS error may have prevented a pass (RFC 9989 §5.3.6).
    private mutating func align(
        _ identifiers: [Identifier], with author: String
    ) async throws(Outcome) -> Outcome {
        var unknown: Outcome?
        for identifier in identifiers {
            let status = identifier.outcome.status
            guard let domain = identifier.domain, status == .pass || status == .temperror else { continue }
            do {
                guard try await isAligned(domain, with: author, isStrict: identifier.isStrict) else {
                    continue
                }
                if status == .pass { return Outcome(.pass, "\(identifier.method) passed for \(domain)") }
                unknown = identifier.outcome
            } catch {
                unknown = error
            }
        }
        if let unknown { throw unknown }
        return Outcome(.fail, "neither SPF nor DKIM passed for a domain aligned with \(author)")
    }

    private mutating func isAligned(
        _ domain: String, with author: String, isStrict: Bool
    ) async throws(Outcome) -> Bool {
        if isStrict || domain == author { return domain == author }
        let organization = try await tree.organizationalDomain(of: author)
        guard domain.isWithin(organization) else { return false }
        return try await tree.organizationalDomain(of: domain) == organization
    }
}
