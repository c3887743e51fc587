package import DNSRecords
package import MailValues

/// The DNS records that other servers look for when they exchange mail with this node.
package struct PublishedRecords: Sendable {
    package struct Problem: Sendable, Equatable {
        package let what: String
        /// The zone file's line that mends it.
        package let record: String
        /// The domain, if the record has a DKIM key that another server may need.
        var domainWithOtherKey: String?

        package var advice: String {
            guard let domain = domainWithOtherKey else { return "publish in DNS: \(record)" }
            return "if another server signs with that key, keep its record, and get a new selector with "
                + "`chappe dkim rotate \(domain)`; otherwise publish in DNS: \(record)"
        }
    }

    package var hostname: String
    /// Further names of this node in MX records.
    package var otherNames: [String] = []
    package var domains: [(name: String, receives: Bool, keys: [DKIMSigningKey])] = []
    /// False if a smarthost sends the mail on.
    package var sendsDirectly = true
    /// The public source addresses. If there are none, those of `hostname` count.
    package var sources: [(address: IPAddress, helloName: String)] = []

    package init(hostname: String) { self.hostname = hostname }

    /// As lines of a zone file.
    package var lines: [String] {
        var lines = sendsDirectly || domains.contains(where: \.receives) ? [host(hostname, nil)] : []
        for domain in domains {
            lines += domain.receives ? [mx(domain.name)] : []
            lines +=
                [spf(domain.name, receives: domain.receives)] + domain.keys.map(\.zoneLine) + [
                    dmarc(domain.name)
                ]
        }
        guard sendsDirectly else { return lines }
        return lines + (sources.isEmpty ? [pointer(nil, hostname)] : sources.map(pointer))
    }

    package func problems(resolver: any DNSResolver) async -> [Problem] {
        let dns = Lookups(resolver: resolver)
        var (problems, sources): ([Problem?], _) = ([], sources)
        if sendsDirectly || domains.contains(where: \.receives) {
            problems.append(
                await Self.check(host(hostname, nil)) {
                    let addresses =
                        try await dns.addresses(hostname, v4: true) + dns.addresses(hostname, v4: false)
                    if sources.isEmpty { sources = addresses.map { ($0, hostname) } }
                    return addresses.isEmpty ? "\(hostname) has no address in DNS" : nil
                })
        }
        if !sendsDirectly { sources = [] }
        for (address, name) in sources { problems.append(await reverseProblem(of: address, name, dns)) }
        for (name, receives, keys) in domains {
            if receives { problems.append(await Self.check(mx(name)) { try await mxProblem(of: name, dns) }) }
            problems.append(
                await Self.check(spf(name, receives: receives)) {
                    await spfProblem(of: name, sources.map(\.address), dns)
                })
            for key in keys {
                var problem = await Self.check(key.zoneLine) { await key.problemInDNS(resolver: resolver) }
                if problem?.what == key.otherKeyProblem { problem?.domainWithOtherKey = key.domain }
                problems.append(problem)
            }
            problems.append(
                await Self.check(dmarc(name)) {
                    var tree = DMARCTree(dns)
                    return try await tree.policyRecord(for: name) == nil
                        ? "\(name) has no valid DMARC record" : nil
                })
        }
        return problems.compactMap { $0 }
    }

    private static func check(_ record: String, _ problem: () async throws -> String?) async -> Problem? {
        do { return try await problem().map { Problem(what: $0, record: record) } } catch {
            return Problem(what: (error as? Outcome)?.reason ?? "\(error)", record: record)
        }
    }

    private func mxProblem(of domain: String, _ dns: Lookups) async throws -> String? {
        let hosts = try await dns.mx(domain).map(\.exchange)
        if hosts.contains(where: ([hostname] + otherNames).contains) { return nil }
        let own = Set(try await dns.addresses(hostname, v4: true))
        for host in hosts.prefix(SPFCheck.mxHostsMost) where !host.isEmpty {
            if !own.isDisjoint(with: try await dns.addresses(host, v4: true)) { return nil }
        }
        return "no MX record of \(domain) leads to this node"
    }

    /// Without addresses, it checks only that the record is valid.
    private func spfProblem(of domain: String, _ addresses: [IPAddress], _ dns: Lookups) async -> String? {
        let stranger = IPAddress.v4(0xC000_0201)
        for address in addresses.isEmpty ? [stranger] : addresses {
            let session = SessionIdentity(client: address, helloName: domain, reversePath: .null)
            let outcome = await SPFCheck.result(for: session, dns).outcome
            switch outcome.status {
            case .pass: continue
            case .absent: return "\(domain) has no SPF record"
            case .permerror, .temperror:
                return "the SPF record of \(domain) cannot be used: \(outcome.reason)"
            case .fail, .softfail, .neutral, .policy:
                return addresses.isEmpty ? nil : "the SPF record of \(domain) does not allow \(address)"
            }
        }
        return nil
    }

    private func reverseProblem(of address: IPAddress, _ helloName: String, _ dns: Lookups) async -> Problem?
    {
        await Self.check(pointer(address, helloName)) {
            guard try await dns.names(of: address).contains(helloName) else {
                return "\(address) has no PTR record with the name \(helloName)"
            }
            let isConfirmed = try await dns.addresses(helloName, v4: address.isV4).contains(address)
            return isConfirmed ? nil : "the PTR record of \(address) also needs: \(host(helloName, address))"
        }
    }

    // MARK: Lines

    private func host(_ name: String, _ address: IPAddress?) -> String {
        "\(name). IN \(address?.isV4 == false ? "AAAA" : "A") \(address?.description ?? "PUBLIC-ADDRESS")"
    }

    private func mx(_ domain: String) -> String { "\(domain). IN MX 10 \(hostname)." }

    private func dmarc(_ domain: String) -> String {
        "_dmarc.\(domain). IN TXT \"v=DMARC1; p=none\" ; keep a DMARC record that exists"
    }

    private func spf(_ domain: String, receives: Bool) -> String {
        let addresses = sources.map { "\($0.address.isV4 ? "ip4" : "ip6"):\($0.address)" }.joined(
            separator: " ")
        let own = !sources.isEmpty ? addresses : receives ? "mx" : "a:\(hostname)"
        let terms = sendsDirectly ? own : "include:SPF-NAME-OF-YOUR-PROVIDER"
        return "\(domain). IN TXT \"v=spf1 \(terms) ~all\" ; if an SPF record exists, add to that one"
    }

    private func pointer(_ address: IPAddress?, _ name: String) -> String {
        let owner = address.map(DNSName.reverse) ?? "REVERSED-PUBLIC-ADDRESS.in-addr.arpa"
        return "\(owner). IN PTR \(name). ; the provider of the address sets this"
    }
}
