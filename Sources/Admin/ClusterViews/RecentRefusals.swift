import AdminProtocol
import MailValues
import Synchronization
package import Telemetry

/// Passes events on, and keeps the last refusals in memory. Those of a sender or a recipient are in no ledger.
package final class RecentRefusals: EventSink {
    static let countMost = 10_000
    /// A longer event has a message, and its findings are in the ledger.
    private static let octetsLongest = 2048

    private let sink: any EventSink
    private let watcher = Hook<[UInt8], Void> { _ in }
    private let kept = Mutex<(lines: [[UInt8]], next: Int)>(([], 0))

    package init(passingTo sink: any EventSink) { self.sink = sink }

    /// The watcher gets the events about restricted senders and listed addresses.
    package func watch(_ watcher: @escaping @Sendable ([UInt8]) -> Void) {
        self.watcher.set(watcher)
    }

    package func write(_ line: [UInt8]) {
        sink.write(line)
        if line.withUnsafeBytes({ EventLine.has(kind: "host", $0) || EventLine.has(kind: "source", $0) }) {
            watcher(line)
        }
        guard line.withUnsafeBytes({ EventLine.has(kind: "rejection", $0) }) else { return }
        let line = line.count > Self.octetsLongest ? Array(line.prefix(Self.octetsLongest)) : line
        kept.withLock { kept in
            if kept.lines.count < Self.countMost {
                kept.lines.append(line)
            } else {
                kept.lines[kept.next % Self.countMost] = line
            }
            kept.next += 1
        }
    }

    /// Replaces the kept refusals. Nil deletes one.
    package func rewrite(_ edit: ([UInt8]) -> [UInt8]?) {
        for (index, old) in kept.withLock({ $0.lines }).enumerated() where !old.isEmpty {
            let new = edit(old) ?? []
            if new != old { kept.withLock { if $0.lines[index] == old { $0.lines[index] = new } } }
        }
    }

    /// Newest first, each with a number that stays the same.
    var lines: [(number: Int, line: [UInt8])] {
        let (lines, next) = kept.withLock { $0 }
        return (next - lines.count..<next).reversed().map { ($0, lines[$0 % Self.countMost]) }.filter {
            !$1.isEmpty
        }
    }

    /// The number of refusals for each reply, without what differs from one message to the next.
    var reasons: [String: Int] {
        let replies = lines.reduce(into: [ArraySlice<UInt8>: Int]()) { counts, each in
            if let reply = EventLine.reply(in: each.line) { counts[reply, default: 0] += 1 }
        }
        return replies.reduce(into: [:]) {
            $0[Self.reason(for: String(decoding: $1.key, as: UTF8.self)), default: 0] += $1.value
        }
    }

    static func reason(for reply: String) -> String {
        let words = reply.split(separator: " ").prefix { $0 != "(id" && $0 != "If" }
        let general = words.dropFirst(2).map { word in word.contains { $0.isNumber || $0 == "@" } ? "…" : word
        }
        return (words.prefix(2) + general).joined(separator: " ")
    }
}

extension EventLine {
    /// In a reception, `reception","id":"` and 26 characters follow.
    private static let idEnd = kindOffset + 17 + 26

    static func time(of line: [UInt8]) -> Moment? {
        Moment(timeText(of: line))
    }

    /// In the reception of a message that the quarantine queued, the listener follows the id.
    static func isFromQuarantine(_ line: UnsafeRawBufferPointer) -> Bool {
        let mark: StaticString = #"","listener":"quarantine""#
        return mark.withUTF8Buffer { line.dropFirst(idEnd).starts(with: $0) }
    }

    /// Up to the first quotation mark or bracket.
    static func reply(in line: [UInt8]) -> ArraySlice<UInt8>? {
        let mark = Array(#","reply":""#.utf8)
        guard let start = line.indices.first(where: { line[$0] == 0x2C && line[$0...].starts(with: mark) })
        else { return nil }
        return line[(start + mark.count)...].prefix(200).prefix { $0 != 0x22 && $0 != 0x5C && $0 != 0x28 }
    }
}
