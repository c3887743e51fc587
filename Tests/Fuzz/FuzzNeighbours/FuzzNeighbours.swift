import FilterValues
import MailValues
import MilterAndSpamdProtocols

/// The input is read as a spamd request, a policy action, a mail server's milter commands, and as a milter's replies.
///
/// Whatever a milter sends, it cannot put a bare line end into a message or a reply, or end the header early.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    if let request = try? SpamdRequest(octets) {
        precondition(request.headOctets <= count, "the head is in the input")
    }
    _ = NeighbourAddress(String(decoding: octets, as: UTF8.self))
    if case .refuse(let reply) = try? PolicyAction(octets[...]) {
        precondition(reply.code >= 400 && reply.text.utf8.allSatisfy { $0 >= 0x20 }, "a refusal is one line")
    }
    let request = PolicyAction.request(["sender": String(decoding: octets, as: UTF8.self)])
    precondition(request.count { $0 == 0x0A } == 2, "a value stays in its line")
    var (reader, collector, options) = (MilterReader(), MilterCollector(octetsMost: 200), MilterOptions.all)
    var message = EditableMessage(
        start: Array("Received: own\r\nA: 1\r\n\r\nbody\r\n".utf8), rest: MessageOctets([]),
        hostname: Domain("relay.test"), bodyOctetsMost: 200)
    reader.take(octets)
    while let packet = try? reader.next() {
        if case .judge(let whole) = try? collector.handle(packet) {
            precondition(whole.octets.count <= 200, "a message is cut at the limit")
        }
        if case .refuse(let reply) = try? MilterVerdict(packet) {
            precondition(reply.text.utf8.allSatisfy { $0 >= 0x20 }, "a reply is one line")
        }
        options = (try? MilterOptions(packet)) ?? options
        try? message.apply(packet, options: options)
    }
    message.finishChanges()
    let header = message.fields.flatMap(\.octets)
    for text in [header, message.newBody ?? []] {
        precondition(
            zip([0] + text, text + [0]).allSatisfy { ($0 == 0x0D) == ($1 == 0x0A) }, "lines end with CRLF")
    }
    precondition(
        !zip(header, header.dropFirst()).contains { $0 == 0x0A && $1 == 0x0D },
        "no line of the header is empty")
    precondition(message.fields.count(where: \.isHidden) == 1, "the node's Received field stays")
    return 0
}
