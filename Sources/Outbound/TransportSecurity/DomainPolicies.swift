package import MailValues

/// What delivery needs beyond DNS: cached MTA-STS policies, and counts for TLS reports.
package protocol DomainPolicies: AnyObject, Sendable {
    /// May wait for a download. The domain is written as A-labels.
    func policy(of domain: String) async -> STSLookup
    /// Counts a session for the domain's report. Only touches memory.
    func count(_ session: TLSSessionResult, for domain: String)
}

/// The result of looking for a domain's MTA-STS policy.
package struct STSLookup: Sendable, Equatable {
    /// From the cache if the download failed (RFC 8461 §3.3).
    package var policy: STSPolicy?
    /// Why the announced policy could not be downloaded.
    package var failure: TLSFailure?
    /// The lookup of the TXT record failed, so the domain may have a policy that the node does not know.
    package var isUncertain = false
    /// The node could not try, and has no cached policy. Mail must wait, or overload would switch policies off.
    package var isPostponed = false
    package var timeToLive: Duration

    package init(policy: STSPolicy? = nil, timeToLive: Duration) {
        self.policy = policy
        self.timeToLive = timeToLive
    }
}

/// Why a session did not meet a policy, or why a policy could not be found.
package struct TLSFailure: Sendable, Hashable, Codable {
    /// RFC 8460 §4.3.
    package enum Kind: String, Sendable, Codable, CaseIterable {
        case noSTARTTLS = "starttls-not-supported"
        case hostMismatch = "certificate-host-mismatch"
        case expired = "certificate-expired"
        case notTrusted = "certificate-not-trusted"
        case other = "validation-failure"
        case tlsaInvalid = "tlsa-invalid"
        case dnssecInvalid = "dnssec-invalid"
        case daneRequired = "dane-required"
        case stsFetchError = "sts-policy-fetch-error"
        case stsInvalid = "sts-policy-invalid"
        case stsCertificateInvalid = "sts-webpki-invalid"
    }

    package static let detailOctetsLongest = 200

    package let kind: Kind
    package let detail: String

    package init(_ kind: Kind, _ detail: String) {
        self.kind = kind
        self.detail = detail.printable(limit: Self.detailOctetsLongest)
    }
}

/// One attempt to start TLS with a host, or a host that a policy has ruled out.
package struct TLSSessionResult: Sendable, Equatable {
    /// The kind of policy that applied, with the names of RFC 8460 §4.4.
    package enum Policy: String, Sendable, Codable, CaseIterable {
        case tlsa, sts
        case none = "no-policy-found"
    }

    package var policy: Policy
    package var tlsa: DANEPolicy?
    package var host: String?
    package var address: IPAddress?
    package var source: IPAddress?
    /// Nil for a success.
    package var failure: TLSFailure?

    package init(_ policy: Policy, tlsa: DANEPolicy? = nil, host: String? = nil, failure: TLSFailure? = nil) {
        self.policy = policy
        self.tlsa = tlsa
        self.host = host
        self.failure = failure
    }
}
