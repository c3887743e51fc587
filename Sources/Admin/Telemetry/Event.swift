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

    /// A struct, because an array of tuples is destroyed by slow generic code.
    package struct Field: Sendable {
        package let name: StaticString
        package let value: Value
    }

    package let at: Timestamp
    package let kind: EventKind
    package let message: QueueID?
    package private(set) var fields: [Field] = []

    package init(
        _ kind: EventKind, at: Timestamp, message: QueueID? = nil,
        fields: [(name: StaticString, value: Value)] = []
    ) {
        self.kind = kind
        self.at = at
        self.message = message
        // As many as mail that is taken or delivered has: else the array grows five times.
        self.fields.reserveCapacity(16)
        for field in fields { add(field.name, field.value) }
    }

    package mutating func add(_ name: StaticString, _ value: Value) {
        fields.append(Field(name: name, value: value))
    }

    package mutating func add(_ name: StaticString, _ text: String?) {
        if let text { add(name, .text(text)) }
    }
}

/// Where events go. A call never waits: a full sink drops and counts.
package protocol EventSink: AnyObject, Sendable {
    /// `line`: an event as `Event.encoded` gives it, without an end of line.
    func write(_ line: [UInt8])
}
