package import MailValues

/// The kinds of event; the raw value stands in the file, so a name once given stays.
package enum EventKind: String, Sendable, CaseIterable {
    case reception, rejection, delivery, deferral, bounce, expiration, relayed
    case hold, release, deletion, amendment, handover
    case gate, filter, quarantine, source, tls, pace
    case dsn, doubleBounce, session, authentication, configuration, lifecycle, store, admin, cluster
    case asyncBounce, feedback, suppression
    case host, campaign, learning, tenant
}

/// One thing that happened: a JSON line in the event file, and a line of the message's ledger.
package struct Event: Sendable {
    package enum Value: Sendable, Equatable {
        case text(String)
        case number(Int64)
        case flag(Bool)
        case list([String])
    }

    /// Enough for the events of unfiltered mail.
    private static let octetsUsual = 512

    package let at: Timestamp
    package let kind: EventKind
    package let message: QueueID?
    /// It is complete after each field, so `encoded` needs no copy.
    private var line: [UInt8] = []

    package init(
        _ kind: EventKind, at: Timestamp, message: QueueID? = nil,
        fields: [(name: StaticString, value: Value)] = []
    ) {
        (self.kind, self.at, self.message) = (kind, at, message)
        line.append(atMost: Self.octetsUsual) { writer in
            writer.put(#"{"at":""#)
            writer.put(rfc3339: CivilTime(at.clampedToRFC3339))
            writer.put(#"","kind":""#)
            writer.put(text: kind.rawValue)
            if let message {
                writer.put(#"","id":""#)
                writer.put(message)
            }
            writer.put(#""}"#)
        }
        for field in fields { add(field.name, field.value) }
    }

    package mutating func add(_ name: StaticString, _ value: Value) {
        switch value {
        case .text(let text): add(name, text)
        case .number(let number): add(name, atMost: OctetWriter.decimalOctetsMost) { $0.put(decimal: number) }
        case .flag(let flag): add(name, atMost: 5) { $0.put(flag ? "true" : "false") }
        case .list(let texts): add(name, texts)
        }
    }

    package mutating func add(_ name: StaticString, _ text: String?) {
        text?.withOctets { octets in
            let text = JSONText(octets)
            add(name, atMost: text.octetCount) { text.write(to: &$0) }
        }
    }

    /// One line of JSON, without an end of line: `{"at":"…","kind":"delivery","id":"…",…}`.
    ///
    /// Fields are in the order in which they were added.
    package func encoded() -> [UInt8] { line }

    private mutating func add(_ name: StaticString, _ texts: [String]) {
        add(name, atMost: 2) { $0.put("[]") }
        for index in texts.indices {
            texts[index].withOctets { octets in
                let text = JSONText(octets)
                line.removeLast(2)
                line.append(atMost: text.octetCount + 3) { writer in
                    if index > 0 { writer.put(",") }
                    text.write(to: &writer)
                    writer.put("]}")
                }
            }
        }
    }

    @inline(__always)
    private mutating func add(_ name: StaticString, atMost count: Int, value: (inout OctetWriter) -> Void) {
        line[line.count - 1] = 0x2C
        line.append(atMost: name.utf8CodeUnitCount + count + 4) { writer in
            writer.put(0x22)
            writer.put(name)
            writer.put(#"":"#)
            value(&writer)
            writer.put("}")
        }
    }
}

/// Where events go. A call never waits: a full sink drops and counts.
package protocol EventSink: AnyObject, Sendable {
    /// `line`: an event as `Event.encoded` gives it, without an end of line.
    func write(_ line: [UInt8])
}
