import Bounces
import MailValues

/// Reads the input as a report, a reply and an entry about replies, as a file of addresses, and as records and ranges of the suppression list.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let now = Timestamp(seconds: 1_800_000_000)
    let text = String(decoding: octets, as: UTF8.self)
    let word = String(text.prefix(8))
    var entry = KnownReply(
        name: "a", codes: KnownReply.isCode(word) ? [word] : [], texts: [word], with: [], unless: ["b"])
    entry.bounceClass = .invalidRecipient
    var replies = ReplyCatalogue()
    (replies.blocks, replies.classes) = (count % 3 == 0 ? [entry] : [], [entry])
    _ = replies.isBlock(Reply(550, nil, text), of: .v4(1))
    _ = replies.provesDead(Mailbox(localPart: "a", domain: Domain("b")), by: Reply(550, nil, text))
    let report = IncomingReport(octets, hasSender: count % 2 == 0, secrets: [[1]], replies: replies, now: now)
    precondition(report?.suppression == nil, "a report without a signed id must not suppress")
    for address in (try? AddressFile(octets))?.addresses ?? [] { _ = ListAddress(address.description)?.key }
    for record in RecordBatch.records(in: octets[...]) + [octets] {
        guard let entry = Suppression(record: record) else { continue }
        _ = (entry.address.key, Suppression.Stamp(record: entry.record)?.isObsolete(at: now))
    }
    let words = stride(from: 0, to: count, by: 8).map { UInt64(bigEndian: octets[$0...].prefix(8)) }
    for range in KeyRange.list(words) ?? [] {
        precondition(range.parts.allSatisfy { range.first <= $0.first && $0.last <= range.last })
        precondition(KeyRange.bucket(of: range.last) == range.bucket, "a range must lie in one bucket")
    }
    return 0
}
