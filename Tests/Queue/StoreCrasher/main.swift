import Glibc
import MailValues
import QueueEngine
import QueueStorage
import SMTPProtocol
import Synchronization

// Fills a store until it is killed, and says on standard output what was answered: `+number` accepted,
// `-number` removed, `!number` refused. Each line is written only after the store's answer, so whoever reads them knows what
// must be there.
//
// StoreCrasher DIRECTORY COUNT CONTENT-OCTETS REMOVE-EVERY ON-END(stay|die|close|refused|closed) [FAILING-SYNC]
//
// `refused` dies at the first refusal, and `closed` closes the store then. With FAILING-SYNC, the n-th sync after the store was
// opened fails, and every fourth message is written ahead in two chunks.

final class InlineLane: Lane {
    func run(_ job: @escaping @Sendable () -> Void) { job() }
}

func say(_ line: String) {
    // One write per line: lines of several threads must not mix, and a kill must not cut what was said
    // before.
    let octets = Array((line + "\n").utf8)
    _ = octets.withUnsafeBytes { write(1, $0.baseAddress, $0.count) }
}

func message(_ number: Int, octets: Int) -> NewMessage {
    let start = Timestamp(seconds: 1_790_000_000)
    let id = QueueID(at: start + .milliseconds(number + 1), entropyHigh: 7, entropyLow: UInt64(number))
    let envelope = Envelope(
        id: id, acceptedAt: start, reversePath: .null,
        recipients: [
            Recipient(mailbox: Mailbox(localPart: "rcpt", domain: Domain("d\(number % 100).example")))
        ],
        sizeOctets: octets, origin: Envelope.Origin(listener: "mx"))
    return NewMessage(
        envelope: envelope, content: [Array(repeating: UInt8(truncatingIfNeeded: number), count: octets)])
}

let arguments = CommandLine.arguments
guard arguments.count == 6 || arguments.count == 7, let count = Int(arguments[2]),
    let octets = Int(arguments[3]),
    let removeEvery = Int(arguments[4])
else { exit(2) }
let failingSync = arguments.count == 7 ? Int(arguments[6]) ?? 0 : 0
var options = StoreOptions()
options.contentBufferOctets = 1 << 20
options.smallBufferOctets = 512 << 10
options.logOctetsLargest = 4 << 20
let queue = try RocksQueue.open(
    directory: arguments[1], options: options, now: Timestamp(seconds: 1_790_000_000))
say("open")
if failingSync > 0 { SyncFault.left.store(failingSync, ordering: .relaxed) }

let next = Atomic<Int>(0)
let left = Atomic<Int>(8)
let allDone = Atomic<Bool>(false)
let mustClose = Atomic<Bool>(false)

/// One of eight committers: its next message as soon as the last is answered.
@Sendable func proceed() {
    let number = next.add(1, ordering: .relaxed).oldValue
    guard number < count else {
        if left.subtract(1, ordering: .relaxed).newValue == 0 { allDone.store(true, ordering: .releasing) }
        return
    }
    var new = message(number, octets: octets)
    guard failingSync > 0, number % 4 == 3 else { return accept(number, new) }
    let content = new.content
    new.content = []
    new.envelope.chunkCount = 2
    writeAhead(number, new, content, from: 0)
}

/// Writes the chunks one after another, then the envelope.
@Sendable func writeAhead(_ number: Int, _ new: NewMessage, _ content: [[UInt8]], from chunk: UInt32) {
    guard chunk < new.envelope.chunkCount else { return accept(number, new) }
    queue.writeChunk(new.envelope.id, number: chunk, octets: content, lane: InlineLane()) { result in
        guard case .success = result else { return refused(number, new) }
        writeAhead(number, new, content, from: chunk + 1)
    }
}

@Sendable func accept(_ number: Int, _ new: NewMessage) {
    queue.commit([.accept(new)], lane: InlineLane()) { result in
        guard case .success = result else { return refused(number, new) }
        say("+\(number)")
        guard number % removeEvery == 0 else { return proceed() }
        queue.commit([.remove(new.envelope.id, chunkCount: 0, recipientCount: 1)], lane: InlineLane()) {
            result in
            guard case .success = result else {
                guard failingSync > 0 else { exit(3) }
                return proceed()
            }
            say("-\(number)")
            proceed()
        }
    }
}

@Sendable func refused(_ number: Int, _ new: NewMessage) {
    guard failingSync > 0 else { exit(3) }
    say("!\(number)")
    if arguments[5] == "refused" { kill(getpid(), SIGKILL) }
    if arguments[5] == "closed" { return mustClose.store(true, ordering: .releasing) }
    if new.envelope.chunkCount > 0 { queue.dropChunks(new.envelope.id, count: new.envelope.chunkCount) }
    // A store that has just failed needs a moment.
    poll(nil, 0, 2)
    proceed()
}

for _ in 0..<8 { proceed() }
while !allDone.load(ordering: .acquiring), !mustClose.load(ordering: .acquiring) { poll(nil, 0, 1) }
switch arguments[5] {
case "die": kill(getpid(), SIGKILL)
case "close", "closed": queue.close()
default: while true { pause() }
}
