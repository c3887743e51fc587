import MailValues

@testable import Bounces

/// Reads the input as a report, and seals it as the name of a mailing.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let now = Timestamp(seconds: 1_800_000_000)
    let id = FeedbackID(message: QueueID(at: now, entropyHigh: 0, entropyLow: 1), recipient: nil)
    precondition(MessageOrigin.first(in: octets, for: id, secrets: [[1]]) == nil)
    var origin = MessageOrigin(acceptedAt: now)
    (origin.mailing, origin.pool) = (String(decoding: octets, as: UTF8.self), "news")
    precondition(
        MessageOrigin.first(in: Array((origin.text(secret: [1]) ?? "").utf8), for: id, secrets: [[1]])?.pool
            == "news"
    )
    return 0
}
