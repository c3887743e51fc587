import TransportSecurity

/// What a recipient domain's published policy demands of one mail host.
enum HostPolicy: Equatable, Sendable {
    case none
    /// `names` are the reference identifiers (RFC 7672 §3.2.2).
    case dane(DANEPolicy, names: [String], isMXSigned: Bool)
    /// TLS without authentication (RFC 7672 §2.2).
    case unusableTLSA(DANEPolicy)
    /// If it is not enforced, a failure is only reported (RFC 8461 §5).
    case sts(isEnforced: Bool)

    /// For events. If the MX record is not signed, DANE does not prove that this is the domain's host.
    var label: String? {
        switch self {
        case .none, .unusableTLSA: nil
        case .dane(_, _, let isMXSigned): isMXSigned ? "dane" : "dane-unsigned-mx"
        case .sts(let isEnforced): isEnforced ? "mta-sts" : "mta-sts-testing"
        }
    }

    /// For replies: why TLS is required.
    var demand: String? {
        switch self {
        case .none, .sts(isEnforced: false): nil
        case .dane, .unusableTLSA: "DANE"
        case .sts(isEnforced: true): "MTA-STS"
        }
    }

    /// Domains share a site only if this is equal for each host.
    var siteText: String {
        switch self {
        case .none: ""
        case .unusableTLSA: "/tlsa"
        case .sts: "/\(label ?? "")"
        case .dane(_, let names, _): "/\(label ?? "")=\(names.joined(separator: "+"))"
        }
    }

    var tlsa: DANEPolicy? {
        switch self {
        case .none, .sts: nil
        case .dane(let policy, _, _), .unusableTLSA(let policy): policy
        }
    }

    func result(host: String, failure: TLSFailure?) -> TLSSessionResult {
        let kind: TLSSessionResult.Policy = tlsa != nil ? .tlsa : self == .none ? .none : .sts
        return TLSSessionResult(kind, tlsa: tlsa, host: host, failure: failure)
    }
}
