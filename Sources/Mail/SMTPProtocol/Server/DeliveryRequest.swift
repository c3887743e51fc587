/// What a client asks for its message: by parameters of MAIL, by header fields, or in the injection call.
package struct DeliveryRequest: Sendable, Equatable {
    /// How far ahead a start time may be. Until then the message uses the disk and its tenant's share of the queue.
    package static let startDelayLongest = Duration.seconds(7 * 86_400)
    package static let labelOctetsLongest = 200
    /// RFC 6710 §3
    package static let priorities: ClosedRange<Int8> = -9...9

    package enum Time: Sendable, Equatable {
        case after(Duration)
        /// RFC 3339, as the client wrote it.
        case at(String)
    }

    package enum Kind: String, Sendable, CaseIterable { case bulk, transactional }

    package var start: Time?
    package var expiry: Time?
    package var priority: Int8?
    /// The label of the mailing.
    package var mailing: String?
    package var kind: Kind?

    package init() {}

    package static func isLabel(_ text: String) -> Bool {
        (1...labelOctetsLongest).contains(text.utf8.count) && !text.hasControl
    }

    /// Completes a sentence that begins with the name of the field.
    package static let labelRule = "must have 1 to \(labelOctetsLongest) bytes and no control characters"
}
