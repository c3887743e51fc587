package import Cryptography
package import DNSRecords
import MailValues

/// One of our DKIM keys.
package struct DKIMSigningKey: Sendable {
    /// The smallest RSA key that receivers accept, and the largest that they must (RFC 8301 §3.2).
    package static let rsaBits = 1024...4096

    /// In the form of `DNSName.normalized`.
    package let domain: String
    package let selector: String
    package let key: SigningKey
    /// What the key signs counts for this tenant.
    package var tenant: String?
    /// The tenant has not proved the domain.
    package var isUnproved = false

    package init(domain: String, selector: String, key: SigningKey) {
        self.domain = domain
        self.selector = selector
        self.key = key
    }

    package var recordName: String { "\(selector)._domainkey.\(domain)" }

    /// The text of the TXT record (RFC 6376 §3.6.1).
    package var record: String {
        "v=DKIM1; k=\(key.algorithm.rawValue); p=\(Base64.encode(key.publicKey)[...].text)"
    }

    /// The record as a line of a zone file. A string of a TXT record has at most 255 octets.
    package var zoneLine: String {
        let octets = Array(record.utf8)
        let strings = stride(from: 0, to: octets.count, by: 255).map {
            "\"\(octets[$0...].prefix(255).text)\""
        }
        return "\(recordName). IN TXT \(strings.joined(separator: " "))"
    }

    var otherKeyProblem: String { "\(recordName) contains another key" }

    /// Why receivers cannot verify this key's signatures; nil if they can. It signs a message and verifies it.
    package func problemInDNS(resolver: any DNSResolver) async -> String? {
        let message = Array("From: test@\(domain)\r\n\r\n".utf8)
        let now = Timestamp(seconds: 0)
        let signed = MessageContent([DKIMSigner.fields(for: [message], keys: [self], now: now) + message])
        let (check, dns) = (DKIMCheck(signed, now: now), Lookups(resolver: resolver))
        let result = await check.results(signed.bodyHashes(Set(check.bodyRequests)), dns)[0]
        switch result.outcome.status {
        case .pass where result.isTesting: return "the record has t=y, so receivers ignore the signatures"
        case .pass:
            // RFC 6376 §3.6.2.2
            let count = (try? await dns.txt(recordName))?.count ?? 1
            return count == 1 ? nil : "\(recordName) has \(count) TXT records; keep only one"
        case .fail: return otherKeyProblem
        default: return result.outcome.reason
        }
    }

    /// The value of the `b=` tag, in lines.
    func foldedSignature(of signed: [UInt8]) -> String? {
        guard let text = signature(of: signed).map(Base64.encode) else { return nil }
        return stride(from: 0, to: text.count, by: 72).map { text[$0...].prefix(72).text }.joined(
            separator: "\n")
    }

    /// Ed25519 signs the digest (RFC 8463 §3).
    func signature(of signed: [UInt8]) -> [UInt8]? {
        key.sign(key.algorithm == .rsa ? signed : SHA256.digest(of: signed))
    }
}
