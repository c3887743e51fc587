import MailValues

/// The sessions with one domain during one UTC day. Its JSON form is that of RFC 8460 §4.4.
package struct TLSReport: Sendable, Equatable, Codable {
    package struct DateRange: Sendable, Equatable, Codable {
        package var start: String
        package var end: String

        private enum CodingKeys: String, CodingKey { case start = "start-datetime", end = "end-datetime" }
    }

    package struct Policy: Sendable, Equatable, Codable {
        package var type: TLSSessionResult.Policy
        package var lines: [String]?
        package var domain: String
        package var hosts: [String]?

        private enum CodingKeys: String, CodingKey {
            case type = "policy-type", lines = "policy-string", domain = "policy-domain", hosts = "mx-host"
        }
    }

    package struct Summary: Sendable, Equatable, Codable {
        package var successes = 0
        package var failures = 0

        private enum CodingKeys: String, CodingKey {
            case successes = "total-successful-session-count", failures = "total-failure-session-count"
        }
    }

    package struct Failure: Sendable, Equatable, Codable {
        package var kind: TLSFailure.Kind
        package var source: String?
        package var host: String?
        package var address: String?
        package var count: Int
        package var reason: String

        private enum CodingKeys: String, CodingKey {
            case kind = "result-type", source = "sending-mta-ip", host = "receiving-mx-hostname"
            case address = "receiving-ip", count = "failed-session-count", reason = "failure-reason-code"
        }
    }

    package struct Section: Sendable, Equatable, Codable {
        package var policy: Policy
        package var summary = Summary()
        package var failures: [Failure] = []

        private enum CodingKeys: String, CodingKey { case policy, summary, failures = "failure-details" }
    }

    /// Different policies in one report. Sessions under further ones are not counted.
    package static let sectionsMost = 16
    /// Different failures under one policy. Further ones count only in the summary.
    package static let failuresMost = 32
    /// Octets of a policy that a report quotes.
    package static let quotedOctetsLongest = 4_096

    package var organization = ""
    package var range: DateRange
    package var contact = ""
    package var id: String
    package private(set) var sections: [Section] = []

    private enum CodingKeys: String, CodingKey {
        case organization = "organization-name", range = "date-range", contact = "contact-info"
        case id = "report-id", sections = "policies"
    }

    /// - Parameter day: Days since 1970-01-01.
    package init(day: Int, id: String) {
        let date = Timestamp(seconds: Int64(day) * 86_400).rfc3339.prefix(10)
        range = DateRange(start: "\(date)T00:00:00Z", end: "\(date)T23:59:59Z")
        self.id = id
    }

    package var successCount: Int { sections.reduce(0) { $0 + $1.summary.successes } }
    /// Roughly what it takes in memory.
    package var sizeOctets: Int {
        sections.reduce(300) { sum, section in
            let quoted = [section.policy.lines, section.policy.hosts].compactMap { $0 }.joined()
            return sum + quoted.reduce(200) { $0 + 32 + $1.utf8.count }
                + section.failures.reduce(0) { $0 + 300 + $1.reason.utf8.count }
        }
    }
    package var failureCount: Int { sections.reduce(0) { $0 + $1.summary.failures } }

    /// - Parameter sts: The domain's MTA-STS policy, if it is known.
    package mutating func add(_ session: TLSSessionResult, domain: String, sts: STSPolicy?) {
        let policy = Self.policy(of: session, domain: domain, sts: sts)
        if sections.count < Self.sectionsMost, !sections.contains(where: { $0.policy == policy }) {
            sections.append(Section(policy: policy))
        }
        guard let index = sections.firstIndex(where: { $0.policy == policy }) else { return }
        sections[index].add(session)
    }

    private static func policy(of session: TLSSessionResult, domain: String, sts: STSPolicy?) -> Policy {
        switch session.policy {
        case .none: Policy(type: .none, domain: domain)
        case .sts: Policy(type: .sts, lines: quoted(sts?.lines), domain: domain, hosts: quoted(sts?.mx))
        case .tlsa:
            Policy(
                type: .tlsa, lines: quoted(session.tlsa?.lines), domain: domain,
                hosts: session.host.map { [$0] })
        }
    }

    private static func quoted(_ lines: [String]?) -> [String]? {
        var octets = 0
        return lines?.prefix { line in
            octets += line.utf8.count
            return octets <= quotedOctetsLongest
        }.map { $0 }
    }
}

extension TLSReport.Section {
    fileprivate mutating func add(_ session: TLSSessionResult) {
        guard let failure = session.failure else { return summary.successes += 1 }
        summary.failures += 1
        let (source, address) = (session.source?.description, session.address?.description)
        let same = failures.firstIndex {
            ($0.kind, $0.source, $0.host, $0.address, $0.reason)
                == (failure.kind, source, session.host, address, failure.detail)
        }
        if let same {
            failures[same].count += 1
        } else if failures.count < TLSReport.failuresMost {
            failures.append(
                TLSReport.Failure(
                    kind: failure.kind, source: source, host: session.host, address: address, count: 1,
                    reason: failure.detail))
        }
    }
}
