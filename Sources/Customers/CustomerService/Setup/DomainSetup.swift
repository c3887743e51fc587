import AdminProtocol
package import MailValues

/// What a customer must publish for a domain, and what the DNS has now.
struct DomainRecords: Codable, Sendable {
    struct Record: Codable, Sendable {
        enum Purpose: String, Codable, Sendable, CaseIterable { case mx, spf, dkim, dmarc }
        /// `unknown` means that a lookup has failed.
        enum State: String, Codable, Sendable, CaseIterable { case ok, missing, wrong, unknown }

        var purpose: Purpose
        var name: String
        /// What to publish. Empty if the node cannot tell.
        var values: [String]
        var found: [String] = []
        var state = State.unknown
        var problem: String?
        /// For a key: `signs`, or `next`.
        var use: String?
    }

    var schema = AdminAPI.schema
    var records: [Record]
    var submission: [SubmissionPort]
}

/// Where a mail program logs in.
package struct SubmissionPort: Codable, Sendable, Hashable {
    var host: String
    var port: Int
    /// `starttls`, `implicit` or `none`.
    var tls: String

    package init(host: String, port: Int, tls: String) {
        (self.host, self.port, self.tls) = (host, port, tls)
    }
}

/// How customers reach one member, and where its mail comes from.
package struct MemberEndpoints: Codable, Sendable {
    /// The names for MX records.
    package var exchanges: [String] = []
    package var submission: [SubmissionPort] = []
    /// The host name or the addresses from which mail leaves without a pool. Empty with a smarthost.
    package var senders: [String] = []

    package init() {}
}

/// What the configuration says about the domains of customers.
package struct DomainSetup: Sendable {
    /// The scores and the language of a domain that sets none. A threshold that is off is missing.
    package struct Defaults: Codable, Sendable {
        var schema = AdminAPI.schema
        package var tagAt: Double?
        package var quarantineAt: Double?
        package var rejectAt: Double?
        package var language = "en"
    }

    package var defaults = Defaults()
    package var spfInclude: String?
    /// The addresses of each pool that a domain's mail can use.
    package var pools: @Sendable (Domain) -> [[IPAddress]] = { _ in [[]] }

    package init() {}
}
