import HTTPMessages
import Injection
import SMTPProtocol

/// Reads the input as HTTP requests, as the body of one, as X-Schedule, and as a file of tokens.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    _ = try? TokenFile(octets)
    _ = try? DeliveryRequest(schedule: octets)
    var reader = HTTPReader(bodyOctetsMost: 1000)
    reader.take(octets)
    while let head = try? reader.head(), (try? reader.body()) != nil {
        _ = try? head.login()
        _ = try? head.idempotencyKey()
    }

    guard let request = try? InjectRequest(octets, limits: SessionLimits()) else { return 0 }
    for recipient in request.recipients {
        guard let content = try? request.submission(for: recipient).content else { continue }
        precondition(
            content.last == 0x0A
                && zip(content, content.dropFirst()).allSatisfy { ($0 == 0x0D) == ($1 == 0x0A) })
    }
    return 0
}
