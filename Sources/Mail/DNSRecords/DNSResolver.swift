package import MailValues

/// An answer and how far it may be believed.
package struct DNSAnswer<Value: Sendable>: Sendable {
    package var values: [Value]
    /// DNSSEC validated it (RFC 4035 §3.2.3).
    package var isSecure: Bool
    /// Seconds that it may be kept.
    package var timeToLive: Duration
    /// The end of the CNAME chain, if the name is an alias.
    package var canonicalName: String?

    package init(values: [Value], isSecure: Bool, timeToLive: Duration, canonicalName: String? = nil) {
        self.canonicalName = canonicalName
        self.values = values
        self.isSecure = isSecure
        self.timeToLive = timeToLive
    }
}

package enum DNSError: Error, Sendable, Equatable {
    /// The name does not exist (NXDOMAIN). "No data of this type" is an empty answer, not an error.
    case noSuchName(isSecure: Bool)
    /// No answer in time, SERVFAIL, or too many look-ups in flight: try later.
    case temporary(detail: String)
    /// DNSSEC says that the answer is forged: try later, and never use it (RFC 7672 §2.1.1).
    case bogus(detail: String)
    /// The name cannot be asked for (label or name too long).
    case badName

    /// The node or its resolver has too many lookups. It says nothing about the name's own servers.
    package static let overloaded = temporary(detail: "the DNS resolver is overloaded")
}

extension DNSError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .noSuchName: "DNS knows no such name"
        case .temporary(let detail): detail
        case .bogus(let detail): "DNSSEC validation failed: \(detail)"
        case .badName: "it is not a valid DNS name"
        }
    }
}

package struct MXRecord: Sendable, Hashable {
    package var preference: UInt16
    /// Lower case, no final dot; empty for the root, which is null MX (RFC 7505 §3).
    package var exchange: String
    package init(preference: UInt16, exchange: String) {
        self.preference = preference
        self.exchange = exchange
    }
}

/// Names resolved, with validation. `name` has no final dot; U-labels are converted by the resolver.
package protocol DNSResolver: AnyObject, Sendable {
    func mx(_ name: String) async throws(DNSError) -> DNSAnswer<MXRecord>
    func addressesV4(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress>
    func addressesV6(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress>
    /// PTR names of an address.
    func names(of address: IPAddress) async throws(DNSError) -> DNSAnswer<String>
    /// The strings of each TXT record joined.
    func txt(_ name: String) async throws(DNSError) -> DNSAnswer<[UInt8]>
    /// Of use only if the answer is secure (RFC 6698 §4.1).
    func tlsa(_ name: String) async throws(DNSError) -> DNSAnswer<TLSARecord>
    /// The CNAME record of the name itself; the chain is not followed.
    func alias(_ name: String) async throws(DNSError) -> DNSAnswer<String>
    /// Looks up many names in DNS lists without a task for each. True means that the name has no A record.
    ///
    /// It may return at the first record or error. Where the result is false, call `addressesV4`.
    func areUnlisted(_ names: [String], within limit: Duration) async -> [Bool]
    /// Starts to look up names in DNS lists for the cache. If the resolver is busy, it starts none and returns false.
    func prefetch(listed names: [String]) -> Bool
    /// A check leaves out a lookup because its time is up. If overload can have used that time, the check is repeated.
    func skippedLookup()
}

extension DNSResolver {
    package func areUnlisted(_ names: [String], within limit: Duration) async -> [Bool] {
        names.map { _ in false }
    }
    package func prefetch(listed names: [String]) -> Bool { false }
    package func skippedLookup() {}
}

/// A resolver that does not validate has no use for the lookups of DANE.
extension DNSResolver {
    package func tlsa(_ name: String) async throws(DNSError) -> DNSAnswer<TLSARecord> {
        DNSAnswer(values: [], isSecure: false, timeToLive: .zero)
    }

    package func alias(_ name: String) async throws(DNSError) -> DNSAnswer<String> {
        DNSAnswer(values: [], isSecure: false, timeToLive: .zero)
    }
}
