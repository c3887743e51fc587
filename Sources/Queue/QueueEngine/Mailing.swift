import SMTPProtocol

/// What a sender declares about a message: the mailing that it belongs to, and whether it is bulk or transactional.
package struct Mailing: Sendable, Hashable {
    /// A longer label is refused.
    package static let labelOctetsLongest = DeliveryRequest.labelOctetsLongest

    package enum Kind: UInt8, Sendable, CaseIterable {
        case undeclared, bulk, transactional
    }

    /// Unique only within its tenant. It contains no control characters.
    package var label: String?
    package var kind: Kind

    package init(label: String? = nil, kind: Kind = .undeclared) {
        self.label = label
        self.kind = kind
    }
}
