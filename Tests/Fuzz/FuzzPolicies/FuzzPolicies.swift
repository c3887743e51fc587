import MailValues
import RoutingPolicy
import TransportSecurity

/// Reads the input as an MTA-STS policy, as TXT records, as a URL, and as a local part for SRS.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let text = String(decoding: octets, as: UTF8.self)

    if let policy = try? STSPolicy(octets) {
        precondition((try? STSPolicy(Array(policy.lines.joined(separator: "\n").utf8))) == policy)
    }
    _ = PolicyRecord.policyID(in: [octets])
    for target in PolicyRecord.reportTargets(in: [octets]) {
        precondition(
            target.description.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }, "a target could break a header")
    }
    if let url = WebAddress(text), url.description.utf8.count <= WebAddress.octetsLongest {
        precondition(WebAddress(url.description) == url)
    }

    let (srs, now) = (
        SenderRewriting(domain: Domain("srs.example"), secrets: [[1]]), Timestamp(seconds: 1 << 31)
    )
    if case .original = srs.reversed(Mailbox(localPart: text, domain: srs.domain), now: now) {
        preconditionFailure("an address was accepted that the node did not make")
    }
    _ = srs.reversed(
        srs.rewritten(Mailbox(localPart: text, domain: Domain("example.net")), now: now), now: now)
    return 0
}
