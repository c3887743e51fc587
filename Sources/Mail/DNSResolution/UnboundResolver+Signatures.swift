import DNSRecords
import MailValues

/// Detects a DNS path that strips DNSSEC signatures. All answers then fail validation, and MX routing stops.
extension UnboundResolver {
    /// What keeps every answer from being validated, and the remedy; nil: nothing that we know of.
    package var signatureProblem: (what: String, remedy: String)? {
        guard statistics.lacksSignatures else { return nil }
        let off = "set `dns.trust-anchor: none` to turn validation off"
        guard !forwarders.isEmpty else {
            return (
                "DNS answers arrive without DNSSEC signatures, so all of them fail validation",
                "check whether a firewall or router intercepts DNS. Set a resolver that supports DNSSEC in "
                    + "`dns.forward`, or \(off)"
            )
        }
        let names = forwarders.map(\.address.description).joined(separator: ", ")
        return (
            "the resolver in `dns.forward` (\(names.printable(limit: 100))) sends no DNSSEC signatures, so all of its "
                + "answers fail validation",
            "use a resolver that supports DNSSEC, or \(off)"
        )
    }

    /// The words that a look-up fails with: where the cause is known, that and its remedy.
    func explained(_ error: DNSError) -> DNSError {
        guard case .bogus = error, let problem = signatureProblem else { return error }
        return .bogus(detail: "\(problem.what); \(problem.remedy)")
    }
}

extension DNSError {
    /// libunbound could not even validate the root's key, for want of signatures (`why_bogus`, seen with 1.17).
    var isForWantOfSignatures: Bool {
        guard case .bogus(let detail) = self else { return false }
        return detail.contains("for trust anchor")
            && (detail.contains("no signatures") || detail.contains("no DNSKEY"))
    }
}
