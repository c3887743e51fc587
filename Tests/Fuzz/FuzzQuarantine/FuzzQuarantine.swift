import FilterValues
import MailValues
import MessageAnalysis
import QueueEngine

/// Reads the input as a reply to a digest, as a stored quarantine record, and as a stranger's text in such a record.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let view = MessageView(MessageOctets(octets))
    _ = DigestReply.isAutomatic(view)
    if let reply = DigestReply(view) {
        precondition(reply.token.count == DigestReply.tokenLength && !reply.numbers.isEmpty)
        precondition(reply.numbers.allSatisfy { (1...DigestReply.numberHighest).contains(Int($0)) })
    }

    let (text, time) = (String(decoding: octets, as: UTF8.self), Timestamp(seconds: 0))
    let read = Envelope.Hold(by: "quarantine", reason: text, since: time).quarantine!
    let written = QuarantineRecord(
        reason: text, score: read.score, subject: text, author: text, isAdministratorOnly: true)
    for record in [read, written] {
        precondition(record.hold(since: time).quarantine == record, "a record is read as it was written")
        precondition(record.score.isFinite && record.subject.utf8.allSatisfy { $0 >= 0x20 })
    }
    return 0
}
