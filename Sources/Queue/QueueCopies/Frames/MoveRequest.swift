import MailValues

/// A question about the messages that were handed to one receiver in one epoch. It gets a `SuccessorAnswer`.
package struct MoveRequest: CopyFrame {
    var receiver: NodeID
    var epoch: UInt64
    var ids: [QueueID]

    package static let blank = Self(receiver: .blank, epoch: 0, ids: [])
    package static let requiredFields: [UInt8] = [1]

    package mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &receiver)
        coder.field(2, &epoch)
        coder.field(3, &ids)
    }
}
