import ReplicatedFacts

/// A request to another member, or its result, on the bulk channel.
package struct CallFrame: Sendable, Equatable {
    package enum Kind: UInt8, Sendable {
        case request = 1
        case answer
        /// The body is a text for the operator.
        case failure
    }

    /// The first octet. Handover frames share the channel, and Protocol Buffers never start with a zero.
    package static let marker: UInt8 = 0

    package var kind: Kind
    /// The caller chooses it, and the result repeats it.
    package var number: UInt64
    package var body: [UInt8]
    /// Only a request has a name and a timeout.
    package var name = ""
    package var timeoutMilliseconds: UInt32 = 0

    package init(_ kind: Kind, number: UInt64, body: [UInt8]) {
        self.kind = kind
        self.number = number
        self.body = body
    }

    package init?(octets: [UInt8]) {
        guard octets.count >= 2, octets[0] == Self.marker, let kind = Kind(rawValue: octets[1]),
            let fields = NumberedFields(slice: octets[2...])
        else { return nil }
        self.init(kind, number: fields[1], body: fields.octets(4))
        name = String(decoding: fields.octets(2), as: UTF8.self)
        timeoutMilliseconds = UInt32(clamping: fields[3])
    }

    package var octets: [UInt8] {
        var writer = FieldWriter(
            after: [Self.marker, kind.rawValue], capacity: 32 + name.utf8.count + body.count)
        writer.number(1, number)
        writer.bytes(2, name.utf8)
        writer.number(3, UInt64(timeoutMilliseconds))
        writer.bytes(4, body)
        return writer.octets
    }
}
