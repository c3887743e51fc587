import Cryptography
import CustomerObjects
import FoundationEssentials
import MailValues
import Telemetry

/// The body and the header fields of one request, as the Standard Webhooks specification has them.
struct WebhookMessage {
    private struct Labels: Decodable {
        var metadata: String?
    }

    let body: [UInt8]
    let fields: [(name: String, value: String)]

    /// What the outbox stores of an event: its type, a tab, and its line.
    static func stored(_ type: WebhookEvent, _ line: [UInt8]) -> [UInt8] {
        Array(type.rawValue.utf8) + [0x09] + line
    }

    static func line(of stored: [UInt8]) -> [UInt8] { Array(stored.drop { $0 != 0x09 }.dropFirst()) }

    /// An upper bound for the body with this event alone. Metadata appears twice, and the rest is ids, times and names.
    static func octetsMost(for stored: [UInt8]) -> Int {
        stored.count * (EventLine.value("metadata", in: stored) == nil ? 1 : 2) + 200
    }

    /// The ids follow from the content, so an event or a batch that is sent again has the same id.
    init(_ events: [[UInt8]], secret: [UInt8], now: Timestamp) {
        let time = events.last.map { EventLine.timeText(of: Self.line(of: $0)) } ?? now.rfc3339
        body =
            Array(#"{"type":"events","timestamp":"\#(time)","data":["#.utf8)
            + events.map(Self.item).joined(separator: [0x2C]) + "]}".utf8
        let (id, seconds) = ("msg_" + Self.name(of: body), now.milliseconds / 1000)
        let signature = HMACSHA256.code(of: Array("\(id).\(seconds).".utf8) + body, key: secret)
        fields = [
            ("Content-Type", "application/json"), ("webhook-id", id), ("webhook-timestamp", "\(seconds)"),
            ("webhook-signature", "v1," + String(decoding: Base64.encode(signature), as: UTF8.self)),
        ]
    }

    private static func item(_ stored: [UInt8]) -> [UInt8] {
        let (type, line) = (String(decoding: stored.prefix { $0 != 0x09 }, as: UTF8.self), line(of: stored))
        var head =
            #"{"id":"evt_\#(name(of: stored))","type":"\#(type)","timestamp":"\#(EventLine.timeText(of: line))","#
        // The event log has the metadata as a string.
        if EventLine.value("metadata", in: line) != nil,
            let metadata = try? JSONDecoder().decode(Labels.self, from: Data(line)).metadata
        {
            head += #""metadata":\#(metadata),"#
        }
        return Array((head + #""data":"#).utf8) + line + [0x7D]
    }

    private static func name(of octets: [UInt8]) -> String {
        Array(SHA256.digest(of: octets).prefix(16)).hexDigits
    }
}

extension WebhookEvent {
    /// For an event in the history of a message.
    static func types(ofLedger line: [UInt8]) -> [WebhookEvent] {
        func value(_ name: StaticString) -> String? { EventLine.value(name, in: line) }
        switch EventLine.kind(of: line) {
        case .reception?:
            // The node's own mail has no client.
            return (value("client") == nil ? [] : [.accepted])
                + (value("held_by") == "quarantine" ? [.quarantined] : [])
        case .delivery?: return [.delivered]
        case .deferral?: return [.deferred]
        case .bounce?, .expiration?, .asyncBounce?: return [.bounced]
        case .feedback?: return [.complaint]
        case .deletion?:
            return value("operation") == "suppress" || value("by") == "cancellation" ? [.dropped] : []
        default: return []
        }
    }
}
