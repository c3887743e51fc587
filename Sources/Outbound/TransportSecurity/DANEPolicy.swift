package import DNSRecords
package import MailValues

/// The signed TLSA records of one mail host (RFC 7672 §2.2).
package struct DANEPolicy: Sendable, Hashable {
    /// Records of one host that are used. Hosts publish up to a dozen, during a change of keys.
    package static let recordsMost = 64

    /// The name below which the records were found.
    package let baseDomain: String
    /// In wire form and sorted; never empty. Even if none is usable, the host has promised TLS.
    package let records: [[UInt8]]

    package init(baseDomain: String, records: [TLSARecord]) {
        self.baseDomain = baseDomain
        let all = records.map { [$0.usage, $0.selector, $0.matchingType] + $0.association }
            .sorted { $0.lexicographicallyPrecedes($1) }
        self.records = Array(
            (all.filter(Self.isUsable) + all.filter { !Self.isUsable($0) }).prefix(Self.recordsMost))
    }

    package var usableRecords: [[UInt8]] { records.filter(Self.isUsable) }

    /// Whether a record names an issuer, so that the names in the certificate matter (RFC 7672 §3.2.2).
    package var checksNames: Bool { usableRecords.contains { $0[0] == 2 } }

    /// As in a zone file: `3 1 1 0C72AC…`.
    package var lines: [String] {
        records.map { record in
            let digits = record.dropFirst(3).map {
                ($0 < 16 ? "0" : "") + String($0, radix: 16, uppercase: true)
            }
            return "\(record[0]) \(record[1]) \(record[2]) \(digits.joined())"
        }
    }

    /// The usages PKIX-TA and PKIX-EE do not apply to SMTP (RFC 7672 §3.1.3).
    private static func isUsable(_ record: [UInt8]) -> Bool {
        guard record[0] == 2 || record[0] == 3, record[1] <= 1 else { return false }
        switch record[2] {
        case 0: return record.dropFirst(3).first == 0x30  // a DER sequence
        case 1: return record.count == 3 + 32
        case 2: return record.count == 3 + 64
        default: return false
        }
    }
}

extension DNSResolver {
    /// The policy of a host, or no value if it has none. After an error, the host must not be used.
    ///
    /// - Parameter addresses: An answer for its addresses. If that is not signed, no TLSA query is sent, because some
    ///   name servers never answer one (RFC 7672 §2.2.2).
    package func danePolicy(
        of host: String, port: UInt16, addresses: DNSAnswer<IPAddress>
    ) async throws(DNSError) -> DNSAnswer<DANEPolicy> {
        var bases = [host]
        if let canonical = addresses.canonicalName, addresses.isSecure {
            bases.insert(canonical, at: 0)
        } else if !addresses.isSecure {
            guard addresses.canonicalName != nil, try await alias(host).isSecure else {
                return DNSAnswer(values: [], isSecure: false, timeToLive: addresses.timeToLive)
            }
        }
        for base in bases {
            do throws(DNSError) {
                let answer = try await tlsa("_\(port)._tcp.\(base)")
                guard answer.isSecure, !answer.values.isEmpty else { continue }
                let policy = DANEPolicy(baseDomain: DNSName.normalized(base) ?? base, records: answer.values)
                return DNSAnswer(values: [policy], isSecure: true, timeToLive: answer.timeToLive)
            } catch {
                switch error {
                case .noSuchName, .badName: continue
                case .temporary, .bogus: throw error
                }
            }
        }
        return DNSAnswer(values: [], isSecure: addresses.isSecure, timeToLive: addresses.timeToLive)
    }
}
