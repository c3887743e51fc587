import DNSRecords
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Synchronization
import TestSupport
import Testing
import TransportSecurity

@testable import Delivery

/// One MTA-STS policy for `single.example`, and the sessions that were counted.
final class FixedPolicies: DomainPolicies {
    let lookup: STSLookup
    private let sessions = Mutex<[String]>([])

    init(mode: String? = nil, mx: String = "*.single.example") {
        let text = "version: STSv1\nmode: \(mode ?? "")\nmx: \(mx)\nmax_age: 999"
        var lookup = STSLookup(policy: try? STSPolicy(Array(text.utf8)), timeToLive: .seconds(999))
        lookup.isPostponed = mode == "postponed"
        lookup.failure = mode == "unreachable" ? TLSFailure(.stsFetchError, "down") : nil
        self.lookup = lookup
    }

    var counted: [String] { sessions.withLock { $0 } }

    func policy(of domain: String) async -> STSLookup {
        domain == "single.example" ? lookup : STSLookup(timeToLive: .seconds(999))
    }

    func count(_ session: TLSSessionResult, for domain: String) {
        sessions.withLock {
            $0.append("\(domain) \(session.policy.rawValue) \(session.failure?.kind.rawValue ?? "ok")")
        }
    }
}

@Suite("Which policy applies to a host")
struct PolicyDecisionTests {
    /// The words describe the zone, the MTA-STS policy, the settings and the message.
    @Test(
        "DANE comes before MTA-STS, and no failure turns a policy off",
        arguments: [
            ("", "may"), ("signed", "may"), ("signed tlsa", "dane"), ("tlsa", "may"),
            ("signed tlsa unsigned-mx", "dane-unsigned-mx"), ("signed pkix", "require"),
            ("signed bogus", "4.7.5"),
            ("enforce", "mta-sts"), ("enforce other-mx", "4.7.5"), ("testing", "mta-sts-testing"),
            ("testing other-mx", "may"), ("none", "may"), ("unreachable", "may"), ("postponed", "4.7.5"),
            ("signed tlsa enforce other-mx", "dane"), ("signed tlsa unsigned-mx enforce other-mx", "4.7.5"),
            ("signed pkix enforce", "mta-sts"), ("signed pkix testing", "require"),
            ("signed bogus enforce", "4.7.5"),
            ("signed tlsa enforce ignored", "may"), ("signed tlsa verify", "verify"),
            ("testing verify", "mta-sts"),
            ("signed tlsa dane-only", "dane"), ("signed dane-only enforce", "4.7.5"),
            ("signed tlsa unsigned-mx dane-only", "4.7.5"), ("signed bogus enforce waived", "may"),
            ("waived verify", "verify"), ("waived dane-only", "4.7.5"),
            ("required", "5.7.10"), ("required unreachable", "4.7.5"), ("required signed", "verify"),
            ("required testing", "mta-sts"), ("required testing other-mx", "5.7.10"),
            ("required signed tlsa ignored", "dane"),
            ("required signed pkix", "verify"), ("required signed tlsa unsigned-mx", "5.7.10"),
        ])
    func decides(words: String, expected: String) async {
        let words = Set(words.split(separator: " ").map(String.init))
        let (domain, tlsaName) = ("single.example", "_25._tcp.mx.single.example")
        let resolver = ZoneResolver.exampleWorld
        resolver.change { zone in
            if words.contains("signed") { zone.signed = [domain, "mx.single.example", tlsaName] }
            if words.contains("unsigned-mx") { zone.signed.remove(domain) }
            let usage: UInt8? = words.contains("tlsa") ? 3 : words.contains("pkix") ? 1 : nil
            zone.tlsa[tlsaName] = usage.map {
                [.init(usage: $0, selector: 1, matchingType: 1, association: Array(1...32))]
            }
            if words.contains("bogus") { zone.errors[tlsaName] = .bogus(detail: "signature expired") }
        }
        var settings = DeliverySettings.example
        if words.contains("verify") { settings.routes.defaultTLS = .verify }
        if words.contains("ignored") { settings.security.ignored = [".example"] }
        if words.contains("dane-only") { settings.security.daneOnly = [domain] }
        let policies = FixedPolicies(
            mode: ["enforce", "testing", "none", "unreachable", "postponed"].first(where: words.contains),
            mx: words.contains("other-mx") ? "other.example" : "*.single.example")
        let requirement: TLSRequirement =
            words.contains("required") ? .required : words.contains("waived") ? .waived : .standard
        let search = DestinationSearch(
            settings: settings, resolver: resolver, policies: policies, requirement: requirement)
        switch await search.hosts(of: Domain(domain)) {
        case .never(let reply), .notNow(let reply): #expect(reply.enhanced?.description == expected)
        case .found(let destination, _):
            let host = destination.ranks[0][0]
            #expect(
                host.policy.label ?? String("\(destination.mode(for: host))".prefix { $0 != "(" }) == expected
            )
        }
    }
}
