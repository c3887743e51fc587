import DNSRecords
import Dispatch
import MailValues
import MessageFormat

@testable import MailAuthentication

/// Any message with any DNS records gives a bounded header field, and a body hashes the same in pieces.
///
/// The input is TXT records and then the message, separated by NUL. Every name has all of the records.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let parts = UnsafeBufferPointer(start: data, count: count).split(separator: 0, maxSplits: 4).map {
        Array($0)
    }
    let message = parts.last ?? []
    precondition(hashes([message]) == hashes(message.map { [$0] }), "the hash does not depend on the pieces")
    precondition(!ReportedResults([message[...]]).passed.contains(""), "a reported pass names a domain")

    let finished = DispatchSemaphore(value: 0)
    Task.detached {
        let results = await AuthenticationResults.check(
            MessageContent([message]),
            from: SessionIdentity(client: .v4(1), helloName: "a.test", reversePath: .null),
            trustedSealers: ["a.test"], resolver: UniformResolver(parts.dropLast()),
            now: Timestamp(seconds: 1000))
        let field = results.field(serviceID: "mx.test").octets
        precondition(
            field.count < 16 * 1024 && HeaderScan(field).fields.count == 1, "one field that fits the head")
        precondition(field.count { $0 == 0x3B } <= results.lines.count, "the sender cannot add a result")
        finished.signal()
    }
    finished.wait()
    return 0
}

private func hashes(_ pieces: [[UInt8]]) -> [BodyHasher.Request: BodyHasher.Hash] {
    var hasher = BodyHasher([
        .init(form: .simple, lengthOctets: nil), .init(form: .relaxed, lengthOctets: nil),
    ])
    for piece in pieces { hasher.update(piece) }
    return hasher.finish()
}

private final class UniformResolver: DNSResolver {
    private let records: [[UInt8]]

    init(_ records: [[UInt8]]) { self.records = records }

    func mx(_ name: String) -> DNSAnswer<MXRecord> { answer([MXRecord(preference: 0, exchange: name)]) }
    func addressesV4(_ name: String) -> DNSAnswer<IPAddress> { answer([.v4(name == "mx.test" ? 1 : 2)]) }
    func addressesV6(_ name: String) -> DNSAnswer<IPAddress> { answer([]) }
    func names(of address: IPAddress) -> DNSAnswer<String> { answer(["mx.test"]) }
    func txt(_ name: String) -> DNSAnswer<[UInt8]> { answer(records) }

    private func answer<Value>(_ values: [Value]) -> DNSAnswer<Value> {
        DNSAnswer(values: values, isSecure: false, timeToLive: .zero)
    }
}
