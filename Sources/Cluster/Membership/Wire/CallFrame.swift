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
        guard octets.count >= 2, octets[0] == Self.marker, let kind = Kind(rawValue: octets[1]) else {
            return nil
        }
        self.init(kind, number: 0, body: [])
        var reader = FieldReader(octets[2...])
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .number(let value)): number = value
            case (2, .bytes(let value)): name = String(decoding: value, as: UTF8.self)
            case (3, .number(let value)): timeoutMilliseconds = UInt32(clamping: value)
            case (4, .bytes(let value)): body = Array(value)
            default: break
            }
        }
        if reader.isBroken { return nil }
    }

    package var octets: [UInt8] {
        var writer = FieldWriter()
        writer.number(1, number)
        writer.bytes(2, name.utf8)
        writer.number(3, UInt64(timeoutMilliseconds))
        writer.bytes(4, body)
        return [Self.marker, kind.rawValue] + writer.octets
    }
}
