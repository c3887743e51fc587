import DNSRecords
import FilterValues

extension SkippedCheck {
    /// The check could not run because the resolver is overloaded, so the message is deferred.
    static func dnsOverload(_ check: String) -> Self {
        SkippedCheck(check, reason: "\(DNSError.overloaded)", action: .tempfail)
    }

    var isDNSOverload: Bool { self == .dnsOverload(check) }
}
