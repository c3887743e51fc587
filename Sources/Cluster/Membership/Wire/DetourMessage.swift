import ReplicatedFacts

/// What two members send each other through a third one. It travels encrypted.
package struct DetourMessage: Equatable {
    package enum Kind: UInt64 {
        /// Tests the way, and asks for the receiver's clock.
        case probe = 1
        case answer
        /// Carries a frame of the bulk channel.
        case frame
        /// The same, from a member that has not noticed the broken link itself.
        case returnFrame
    }

    package var kind: Kind
    /// The sender's start, and its clock when it wrote the probe or answer, or was given the frame.
    package var sender: FrameHeader
    /// The receiver's start, and the same moment on its clock. In an answer, it is the probe's `sender`.
    package var receiver = FrameHeader(start: 0, stamp: 0)
    /// It grows with each frame to one start of the receiver, also across starts of the sender.
    package var number: UInt64 = 0
    package var octets: [UInt8] = []

    package init(_ kind: Kind, from sender: FrameHeader) { (self.kind, self.sender) = (kind, sender) }

    /// Stamps are far from the end of the range, so that no sum of them overflows.
    private static let stampHighest: UInt64 = 1 << 46

    package init?(decoding encoded: [UInt8]) {
        guard let fields = NumberedFields(encoded), let kind = Kind(rawValue: fields[1]),
            let senderStart = UInt32(exactly: fields[2]), let receiverStart = UInt32(exactly: fields[4]),
            max(fields[3], fields[5]) <= Self.stampHighest
        else { return nil }
        self.init(kind, from: FrameHeader(start: senderStart, stamp: fields[3]))
        receiver = FrameHeader(start: receiverStart, stamp: fields[5])
        (number, octets) = (fields[6], fields.octets(7))
    }

    package var encoded: [UInt8] {
        var writer = FieldWriter(after: [], capacity: 64 + octets.count)
        writer.number(1, kind.rawValue)
        writer.number(2, UInt64(sender.start))
        writer.number(3, sender.stamp)
        writer.number(4, UInt64(receiver.start))
        writer.number(5, receiver.stamp)
        writer.number(6, number)
        writer.bytes(7, octets)
        return writer.octets
    }
}
