/// How mail would reach a domain now. It is the answer to `chappe tls check`.
package struct DomainSecurity: Sendable, Equatable, Codable {
    package struct Host: Sendable, Equatable, Codable {
        package var name: String
        /// `dane`, `dane-unsigned-mx`, `mta-sts`, `mta-sts-testing`, a value of `delivery.tls`, or `skipped`.
        package var tls: String
        /// Its TLSA records, or why it is skipped.
        package var details: [String]

        package init(name: String, tls: String, details: [String]) {
            self.name = name
            self.tls = tls
            self.details = details
        }
    }

    package var domain: String
    package var hosts: [Host] = []
    package var policy: STSPolicy?
    /// Why the announced MTA-STS policy could not be downloaded.
    package var policyProblem: String?
    /// Why no host can be used.
    package var obstacle: String?

    package init(domain: String) { self.domain = domain }
}

/// A cached MTA-STS policy, for `chappe tls ls`. Times are in RFC 3339 form.
package struct CachedPolicyRow: Sendable, Equatable, Codable {
    package var domain: String
    package var id: String
    package var policy: STSPolicy
    package var expires: String
    /// Why the last refresh failed.
    package var problem: String?

    package init(domain: String, id: String, policy: STSPolicy, expires: String, problem: String?) {
        self.domain = domain
        self.id = id
        self.policy = policy
        self.expires = expires
        self.problem = problem
    }
}

/// A report that was not sent yet, or the result of sending it, for `chappe tls report`.
package struct ReportRow: Sendable, Equatable, Codable {
    package var domain: String
    package var report: TLSReport
    package var sentTo: [String] = []
    package var problem: String?

    package init(domain: String, report: TLSReport) {
        self.domain = domain
        self.report = report
    }
}

/// The body of an answer that lists things.
package struct TLSRows<Row: Sendable & Codable>: Sendable, Codable {
    package var rows: [Row]

    package init(_ rows: [Row]) { self.rows = rows }
}
