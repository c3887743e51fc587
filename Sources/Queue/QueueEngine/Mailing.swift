package import SMTPProtocol

/// What a sender declares about a message: the mailing that it belongs to, and whether it is bulk or transactional.
package struct Mailing: Sendable, Hashable {
    /// Unique only within its tenant. See `DeliveryRequest.isLabel`.
    package var label: String?
    /// Nil if it is not declared.
    package var kind: DeliveryRequest.Kind?

    package init(label: String? = nil, kind: DeliveryRequest.Kind? = nil) {
        self.label = label
        self.kind = kind
    }

    package var isTransactional: Bool { kind == .transactional }
}
